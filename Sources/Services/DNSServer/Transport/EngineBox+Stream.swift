import Basics
import DNSWire
package import NIOCore
package import RegistryStore

/// The result of processing the buffered bytes of a TCP stream.
package struct StreamAnswers {
    /// The number of input bytes consumed.
    var consumed = 0
    package var queryCount = 0
    /// The total size of the length-prefixed responses at the start of the scratch buffer.
    package var byteCount = 0
    /// Whether an invalid frame made the rest of the stream unreadable.
    var isBroken = false
    /// When processing started, if this batch is timed.
    var start: ContinuousClock.Instant?
}

/// Answers all complete messages of a TCP stream into one buffer.
/// SAFETY: in addition to the invariants of `EngineBox`, a stream is followed by 64 readable bytes. A message is read
/// only when it is complete. The scratch buffer has room for the longest response after `maxStreamBytes` bytes.
extension EngineBox {
    /// The number of response bytes after which the buffer must be flushed.
    static let maxStreamBytes = 1 << 18

    /// Answers the complete messages of `stream` in an epoch of their own, without consuming them.
    ///
    /// - Parameter wait: Takes a deferred query. Returns false to stop processing.
    package func answer(
        stream: inout ByteBuffer, endpoints: MessageEndpoints, clock: RegistryClock,
        wait: ([UInt8], AnswerEngine.Deferral) -> Bool
    ) -> StreamAnswers {
        let now = clock.monotonicMilliseconds()
        let start = startMeasuring(now: now)
        stream.reserveCapacity(minimumWritableBytes: 64)
        let readable = stream.readerIndex..<stream.writerIndex
        value.enter(now: now, unixSeconds: clock.unixMilliseconds() / 1000)
        assert(stream.writableBytes >= 64)
        // SAFETY: 64 bytes were reserved after the readable range.
        var done = unsafe stream.withVeryUnsafeBytes { bytes in
            unsafe answer(stream: UnsafeRawBufferPointer(rebasing: bytes[readable]), endpoints: endpoints, wait: wait)
        }
        value.leave()
        done.start = start
        return done
    }

    /// Appends the responses of the last call to `answer(stream:)` to `buffer`.
    ///
    /// - Parameter skipping: The number of leading bytes to omit.
    package func copyResponses(_ done: StreamAnswers, skipping: Int = 0, to buffer: inout ByteBuffer) {
        // SAFETY: the scratch buffer holds the responses until the engine is called again.
        unsafe withAnswer(done.byteCount) { bytes in
            _ = unsafe buffer.writeBytes(UnsafeRawBufferPointer(rebasing: bytes.dropFirst(skipping)))
        }
    }

    /// Records the latency of a batch whose responses have been written, if the batch was timed.
    package func recordLatency(_ done: StreamAnswers) {
        if let start = done.start { latency.add(start.duration(to: .now), answers: done.queryCount) }
    }

    /// Answers complete messages until none are left or `maxStreamBytes` is reached. Call this inside an epoch.
    ///
    /// - Parameter wait: Takes a deferred query. Returns false to stop processing.
    func answer(
        stream: UnsafeRawBufferPointer, endpoints: MessageEndpoints, wait: ([UInt8], AnswerEngine.Deferral) -> Bool
    ) -> StreamAnswers {
        var done = StreamAnswers()
        let transport = endpoints.streamTransport
        let isWanted = isWanted(now: value.now)
        while done.byteCount < Self.maxStreamBytes {
            let count = unsafe prepare(stream, &done)
            guard count > 0 else { break }
            value.lookAhead(count)
            for slot in 0..<count where done.byteCount < Self.maxStreamBytes {
                let query = unsafe Self.message(in: stream, at: done.consumed)
                guard let query = unsafe query, let bytes = query.baseAddress else { break }
                let queryTime = isWanted ? SystemTime.unixNanoseconds() : 0
                let out = unsafe scratch.pointer(at: done.byteCount, count: 2 + Self.answerSize)
                let result = unsafe value.answerPrepared(
                    slot, bytes, length: query.count, out: out + 2, capacity: Self.answerSize, transport: transport,
                    client: endpoints.client)
                done.consumed += 2 + query.count
                done.queryCount += 1
                if isWanted, result != .deferred {
                    let metadata = QueryMetadata(
                        endpoints: endpoints, isTCP: true, queryTime: queryTime,
                        answeredAt: SystemTime.unixNanoseconds())
                    unsafe record(
                        metadata, query, UnsafeRawBufferPointer(start: out + 2, count: result.length), now: value.now)
                }
                if case .response(let length) = result {
                    let response = unsafe UnsafeRawBufferPointer(start: out + 2, count: length)
                    unsafe countLookup(slot, query: bytes, response: response, client: endpoints.client)
                    unsafe out.storeBytes(of: UInt16(truncatingIfNeeded: length).bigEndian, as: UInt16.self)
                    done.byteCount += 2 + length
                } else if result == .deferred, let deferral = value.deferral, unsafe !wait([UInt8](query), deferral) {
                    return done
                }
            }
        }
        return done
    }

    /// Prepares up to one batch of complete messages and returns their number.
    private func prepare(_ stream: UnsafeRawBufferPointer, _ done: inout StreamAnswers) -> Int {
        var position = done.consumed
        for slot in 0..<AnswerEngine.slots {
            guard let query = unsafe Self.message(in: stream, at: position), let bytes = query.baseAddress else {
                return slot
            }
            guard query.count >= WireFormat.headerSize else {
                done.isBroken = slot == 0
                return slot
            }
            unsafe value.prepare(slot, bytes, length: query.count)
            position += 2 + query.count
        }
        return AnswerEngine.slots
    }

    /// Returns the message whose length prefix is at `position`, or nil if it is incomplete. A message shorter than a
    /// DNS header is returned without waiting for its bytes.
    static func message(in stream: UnsafeRawBufferPointer, at position: Int) -> UnsafeRawBufferPointer? {
        guard stream.count - position >= 2 else { return nil }
        let length = unsafe Int(UInt16(bigEndian: stream.loadUnaligned(fromByteOffset: position, as: UInt16.self)))
        guard length < WireFormat.headerSize || stream.count - position - 2 >= length else { return nil }
        return unsafe UnsafeRawBufferPointer(start: stream.baseAddress.map { unsafe $0 + position + 2 }, count: length)
    }
}
