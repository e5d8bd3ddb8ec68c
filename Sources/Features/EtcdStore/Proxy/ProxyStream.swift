import GRPC
import Metrics
import NIOCore
import Synchronization

/// Proxies one streaming call to the cluster. It runs on the client stream's event loop, and a task forwards the
/// messages until the call ends.
///
/// The next response is read from the cluster only when the client is writable, so a slow client's backlog stays in the
/// cluster, except for one flow-control window. Requests are buffered up to a limit, above which the call fails.
final class ProxyStream: GRPCStreamHandler {
    private let stream: any GRPCServerStream
    private let requests: AsyncStream<ByteBuffer>.Continuation
    private let requestBytes: RequestBytes
    private let counters: StoreCounters
    private var task: Task<Void, Never>?
    /// The forwarding task, suspended while the client is not writable.
    private var carrier: CheckedContinuation<Void, Never>?
    private var isClosed = false

    /// The limits on the number and total size of buffered requests.
    private static let maxRequests = 65_536
    private static let maxRequestBytes = 8 << 20

    /// - Parameter open: Opens the upstream call.
    init(
        _ stream: any GRPCServerStream, counters: StoreCounters,
        open: @escaping @Sendable () async throws(GRPCStatus) -> GRPCClientStream
    ) {
        self.stream = stream
        self.counters = counters
        let (waiting, requests) = AsyncStream.makeStream(
            of: ByteBuffer.self, bufferingPolicy: .bufferingOldest(Self.maxRequests))
        self.requests = requests
        requestBytes = RequestBytes()
        let carrier = ProxyForwarder(
            requests: waiting, bytes: requestBytes, open: open, loop: stream.eventLoop,
            client: NIOLoopBound(self, eventLoop: stream.eventLoop))
        // The task is cancelled when either side ends the call.
        task = Task { await carrier.run() }
    }

    // MARK: On the event loop

    /// Sends a response to the client, and resumes `carrier` once the client can accept another.
    fileprivate func answer(_ message: ByteBuffer, _ carrier: CheckedContinuation<Void, Never>) {
        guard !isClosed else { return carrier.resume() }
        stream.send(message)
        stream.flush()
        // Sending can close the call if the memory budget is exhausted.
        if isClosed || stream.isWritable { carrier.resume() } else { self.carrier = carrier }
    }

    fileprivate func end(_ status: GRPCStatus) {
        guard !isClosed else { return }
        if status.code == .unavailable { counters.proxyFailures.count() }
        stream.finish(status)
    }

    func received(_ message: ByteBuffer) {
        guard !isClosed else { return }
        if requestBytes.add(message, bound: Self.maxRequestBytes), case .enqueued = requests.yield(message) { return }
        counters.unsentRequests.count()
        stream.finish(
            GRPCStatus(.resourceExhausted, "regdns: requests arrive faster than the etcd cluster accepts them"))
    }

    func endOfRequests() { requests.finish() }

    func becameWritable() { carrier.take()?.resume() }

    func closed() {
        isClosed = true
        task?.cancel()
        requests.finish()
        carrier.take()?.resume()
    }
}

/// Forwards the messages of one call between the client's event loop and the cluster.
private struct ProxyForwarder: Sendable {
    let requests: AsyncStream<ByteBuffer>
    let bytes: RequestBytes
    let open: @Sendable () async throws(GRPCStatus) -> GRPCClientStream
    let loop: any EventLoop
    let client: NIOLoopBound<ProxyStream>

    /// Opens the upstream call, and ends the client's call with its status.
    func run() async {
        let status: GRPCStatus
        do throws(GRPCStatus) {
            let upstream = try await open()
            status = await withDiscardingTaskGroup { group in
                group.addTask { await send(to: upstream) }
                let status = await read(upstream)
                group.cancelAll()
                return status
            }
        } catch {
            status = error
        }
        loop.execute { client.value.end(status) }
    }

    private func read(_ upstream: GRPCClientStream) async -> GRPCStatus {
        do throws(GRPCStatus) {
            while let message = try await upstream.next() {
                await withCheckedContinuation { carrier in
                    loop.execute { client.value.answer(message, carrier) }
                }
            }
            return .ok
        } catch {
            return error
        }
    }

    private func send(to upstream: GRPCClientStream) async {
        do throws(GRPCStatus) {
            for await request in requests {
                bytes.remove(request)
                try await upstream.send(request)
            }
            if !Task.isCancelled { upstream.finishSending() }
        } catch {
            // The response reader gets the same error and reports it to the client.
            return
        }
    }
}

/// Counts the bytes of buffered requests, plus a fixed overhead for each.
private final class RequestBytes: Sendable {
    private let count = Atomic<Int>(0)
    private static let overhead = 64

    /// Adds a request. Returns false, without adding it, if that would exceed `bound`.
    func add(_ request: ByteBuffer, bound: Int) -> Bool {
        let bytes = request.readableBytes + Self.overhead
        if count.add(bytes, ordering: .relaxed).newValue <= bound { return true }
        count.subtract(bytes, ordering: .relaxed)
        return false
    }

    func remove(_ request: ByteBuffer) { count.subtract(request.readableBytes + Self.overhead, ordering: .relaxed) }
}
