import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import NIOPosix

/// Lets tasks wait for keys to be deleted. It uses ordinary watches, which count towards the watch limits and metrics.
struct KeyDeletionWaiter: Sendable {
    private let context: V3Context
    private let watch: WatchService
    /// All waits share one event loop, because every loop that has watches reads all changes.
    private let loop: any EventLoop

    init(context: V3Context, watch: WatchService) {
        self.context = context
        self.watch = watch
        loop = MultiThreadedEventLoopGroup.singleton.next()
    }

    /// Waits until one of `keys` is deleted after `revision`. Also returns if that revision was compacted, so the
    /// caller must check again.
    ///
    /// - Throws: `cancelled` if the task is cancelled, or `resourceExhausted` if there are too many watches.
    func wait(for keys: [Data], after revision: Int64) async throws(GRPCStatus) {
        let requests = try keys.map { key throws(GRPCStatus) -> ByteBuffer in
            var create = EtcdWatchCreateRequest()
            create.key = key
            create.startRevision = revision + 1
            create.filters = [.noput]
            var request = EtcdWatchRequest()
            request.createRequest = create
            return try Messages.write(request)
        }
        let (outcomes, notify) = AsyncStream.makeStream(
            of: Result<Void, GRPCStatus>.self, bufferingPolicy: .bufferingOldest(1))
        let call = NIOLoopBoundBox<WatchStream?>.makeEmptyBox(eventLoop: loop)
        loop.execute {
            let stream = WatchStream(
                stream: DeletionWatchStream(eventLoop: loop, notify: notify), hub: watch.hub(on: loop), context: context
            )
            call.value = stream
            for request in requests { stream.received(request) }
        }
        defer {
            loop.execute {
                call.value?.closed()
                call.value = nil
            }
        }
        for await outcome in outcomes { return try outcome.get() }
        throw GRPCStatus(.cancelled, "context canceled")
    }
}

/// The in-process client side of a `KeyDeletionWaiter` watch.
private final class DeletionWatchStream: GRPCServerStream {
    let eventLoop: any EventLoop
    let isWritable = true
    private let notify: AsyncStream<Result<Void, GRPCStatus>>.Continuation

    init(eventLoop: any EventLoop, notify: AsyncStream<Result<Void, GRPCStatus>>.Continuation) {
        self.eventLoop = eventLoop
        self.notify = notify
    }

    func send(_ message: ByteBuffer) {
        do throws(GRPCStatus) {
            let response: EtcdWatchResponse = try Messages.read(message)
            if !response.events.isEmpty || response.compactRevision != 0 {
                notify.yield(.success(()))
            } else if response.canceled {
                notify.yield(.failure(GRPCStatus(.resourceExhausted, response.cancelReason)))
            }
        } catch {
            notify.yield(.failure(error))
        }
    }

    func flush() {}
    func finish(_ status: GRPCStatus) { notify.yield(.failure(status)) }
}
