import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore

/// Handles one `Election/Observe` call: reports the leader, its proclamations and its successors.
///
/// It sits between the client and a watch on the queue, acting as the client's handler and the watch's stream. When a
/// leader leaves, intermediate states are skipped, and the last message always reflects the current state. It runs on
/// the call's event loop.
final class ObserveStream: GRPCStreamHandler, GRPCServerStream {
    private let stream: any GRPCServerStream
    private let queue: KeyQueue
    private let makeWatch: (any GRPCServerStream) -> WatchStream
    private var name: Data?
    /// Forms a reference cycle with this object, which is broken when the call closes.
    private var watch: WatchStream?
    private var leader: Data?
    /// The revision up to which the client is up to date.
    private var position: Int64 = 0

    init(stream: any GRPCServerStream, queue: KeyQueue, watch: @escaping (any GRPCServerStream) -> WatchStream) {
        self.stream = stream
        self.queue = queue
        makeWatch = watch
    }

    // MARK: Client side

    func received(_ message: ByteBuffer) {
        guard name == nil else { return }
        do throws(GRPCStatus) {
            let request: EtcdLeaderRequest = try Messages.read(message)
            name = request.name
            watch = makeWatch(self)
            try begin(request.name)
        } catch {
            stream.finish(error)
        }
    }

    func endOfRequests() { if name == nil { stream.finish(GRPCStatus(.internalError, "unexpected EOF")) } }
    func becameWritable() { watch?.becameWritable() }

    func closed() {
        watch?.closed()
        watch = nil
    }

    /// Sends the current leader and starts watching from that revision.
    private func begin(_ name: Data) throws(GRPCStatus) {
        try sendCurrentLeader(name)
        let keys = EtcdRangeRequest(KeyQueue.keys(of: name))
        var create = EtcdWatchCreateRequest()
        create.key = keys.key
        create.rangeEnd = keys.rangeEnd
        create.startRevision = position + 1
        var request = EtcdWatchRequest()
        request.createRequest = create
        watch?.received(try Messages.write(request))
    }

    private func sendCurrentLeader(_ name: Data) throws(GRPCStatus) {
        let (first, header) = try queue.first(of: name)
        position = header.revision
        leader = first?.key
        if let first { try sendLeader(first, header) }
    }

    private func sendLeader(_ keyValue: EtcdKeyValue, _ header: EtcdResponseHeader) throws(GRPCStatus) {
        var response = EtcdLeaderResponse()
        response.header = header
        response.kv = keyValue
        stream.send(try Messages.write(response))
        stream.flush()
    }

    // MARK: Watch side

    var eventLoop: any EventLoop { stream.eventLoop }
    var isWritable: Bool { stream.isWritable }

    func send(_ message: ByteBuffer) {
        guard watch != nil, let name else { return }
        do throws(GRPCStatus) {
            let response: EtcdWatchResponse = try Messages.read(message)
            if response.canceled { return try restart(name, response) }
            for event in response.events where event.kv.modRevision > position {
                switch event.type {
                case .put where leader == nil || leader == event.kv.key:
                    leader = event.kv.key
                    try sendLeader(event.kv, response.header)
                case .delete where leader == event.kv.key: try sendCurrentLeader(name)
                default: break
                }
            }
        } catch {
            stream.finish(error)
        }
    }

    /// Resumes from the current state after a slow client's watch was compacted.
    private func restart(_ name: Data, _ response: EtcdWatchResponse) throws(GRPCStatus) {
        guard response.compactRevision != 0 else { throw GRPCStatus(.resourceExhausted, response.cancelReason) }
        // Restart later, because the watch is still on the call stack.
        eventLoop.assumeIsolated().execute { [weak self] in
            guard let self, self.watch != nil else { return }
            do throws(GRPCStatus) { try self.begin(name) } catch { self.stream.finish(error) }
        }
    }

    func flush() { stream.flush() }
    func finish(_ status: GRPCStatus) { stream.finish(status) }
}
