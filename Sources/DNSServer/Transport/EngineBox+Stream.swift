import DNSWire
import RegistryStore

/// What came of the octets of a TCP stream.
struct StreamAnswers {
    /// Octets of the stream that are done with.
    var taken = 0
    var questions = 0
    /// Octets of the answers, each behind its length, at the start of the scratch.
    var octets = 0
    /// Whether something came that is no message, so that nothing behind it can be read.
    var isBroken = false
}

/// Answers to all whole messages of a TCP stream, in one piece.
///
/// SAFETY: besides the invariants of `EngineBox`: a stream is followed by 64 readable octets. A message is looked at
/// only when all of its octets are there. The scratch has room for the longest answer behind `streamMax` octets.
extension EngineBox {
    /// Octets of answers after which what was written must leave first.
    static let streamMax = 1 << 18

    /// Answers whole messages inside an epoch, until there are none or `streamMax` is reached.
    ///
    /// - Parameter wait: takes a question that cannot be answered at once; false when there must not be another one.
    func answer(
        stream: UnsafeRawBufferPointer, ends: MessageEnds, wait: ([UInt8], AnswerEngine.Deferral) -> Bool
    ) -> StreamAnswers {
        var done = StreamAnswers()
        let isWanted = isWanted(now: value.now)
        while done.octets < Self.streamMax {
            let count = unsafe prepare(stream, &done)
            guard count > 0 else { break }
            value.lookAhead(count)
            for slot in 0..<count where done.octets < Self.streamMax {
                let query = unsafe Self.message(in: stream, at: done.taken)
                guard let query = unsafe query, let bytes = query.baseAddress else { break }
                let askedAt = isWanted ? SystemTime.unixNanoseconds() : 0
                let out = unsafe scratch.pointer(at: done.octets, count: 2 + Self.answerSize)
                let length = unsafe value.answerPrepared(
                    slot, bytes, length: query.count, out: out + 2, capacity: Self.answerSize, transport: .tcp,
                    client: ends.client)
                done.taken += 2 + query.count
                done.questions += 1
                if isWanted, length >= 0 {
                    let facts = QuestionFacts(
                        ends: ends, isTCP: true, askedAt: askedAt, answeredAt: SystemTime.unixNanoseconds())
                    unsafe note(facts, query, UnsafeRawBufferPointer(start: out + 2, count: length), now: value.now)
                }
                if length > 0 {
                    unsafe out.storeBytes(of: UInt16(truncatingIfNeeded: length).bigEndian, as: UInt16.self)
                    done.octets += 2 + length
                } else if length < 0, let deferral = value.deferral, unsafe !wait([UInt8](query), deferral) {
                    return done
                }
            }
        }
        return done
    }

    /// Prepares the next whole messages, as many as the engine looks ahead; returns their number.
    private func prepare(_ stream: UnsafeRawBufferPointer, _ done: inout StreamAnswers) -> Int {
        var place = done.taken
        for slot in 0..<AnswerEngine.slots {
            guard let query = unsafe Self.message(in: stream, at: place), let bytes = query.baseAddress else {
                return slot
            }
            guard query.count >= 12 else {
                done.isBroken = slot == 0
                return slot
            }
            unsafe value.prepare(slot, bytes, length: query.count)
            place += 2 + query.count
        }
        return AnswerEngine.slots
    }

    /// The message whose length stands at `place`; nil when it is not there as a whole. One that is too short to be a
    /// message is given without waiting for its end.
    static func message(in stream: UnsafeRawBufferPointer, at place: Int) -> UnsafeRawBufferPointer? {
        guard stream.count - place >= 2 else { return nil }
        let length = unsafe Int(UInt16(bigEndian: stream.loadUnaligned(fromByteOffset: place, as: UInt16.self)))
        guard length < 12 || stream.count - place - 2 >= length else { return nil }
        return unsafe UnsafeRawBufferPointer(start: stream.baseAddress.map { unsafe $0 + place + 2 }, count: length)
    }
}
