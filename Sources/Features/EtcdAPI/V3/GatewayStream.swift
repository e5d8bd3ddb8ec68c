import EtcdMessages
import GRPC
import HTTPServer
import JSON
import NIOCore
import NIOPosix
import Synchronization

/// Adapts a bidirectional streaming call to the gateway, where it has one request and a response of JSON lines.
///
/// It runs on an event loop like other calls. Lines wait in a bounded queue for the task that sends them.
final class GatewayStream: GRPCServerStream {
    let eventLoop: any EventLoop
    private let lines: GatewayLines
    private let write: @Sendable (ByteBuffer) throws(GRPCStatus) -> [UInt8]
    private var handler: (any GRPCStreamHandler)?

    private init(
        eventLoop: any EventLoop, lines: GatewayLines,
        write: @escaping @Sendable (ByteBuffer) throws(GRPCStatus) -> [UInt8]
    ) {
        self.eventLoop = eventLoop
        self.lines = lines
        self.write = write
    }

    /// Starts a call with its only request, and returns the response lines.
    ///
    /// - Parameters:
    ///   - write: Converts a response message to JSON.
    ///   - make: Creates the call's handler.
    static func start(
        _ request: ByteBuffer, on loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any(),
        write: @escaping @Sendable (ByteBuffer) throws(GRPCStatus) -> [UInt8],
        make: @escaping @Sendable (GatewayStream) throws(GRPCStatus) -> any GRPCStreamHandler
    ) -> EtcdEventStream {
        let lines = GatewayLines()
        loop.execute { GatewayStream(eventLoop: loop, lines: lines, write: write).begin(request, make) }
        return EtcdEventStream(
            next: { await lines.next() }, cancel: { lines.end() },
            end: { lines.isFinished ? .complete : .errorLine(GatewayJSON.streamError(transportClosing)) })
    }

    /// The error that etcd's gateway reports when its server shuts down.
    private static let transportClosing = GRPCStatus(.unavailable, "transport is closing")

    private func begin(
        _ request: ByteBuffer, _ make: (GatewayStream) throws(GRPCStatus) -> any GRPCStreamHandler
    ) {
        do throws(GRPCStatus) {
            let handler = try make(self)
            self.handler = handler
            let loopBoundSelf = NIOLoopBound(self, eventLoop: eventLoop)
            lines.connect { [eventLoop] event in
                eventLoop.execute {
                    switch event {
                    case .hasRoom: loopBoundSelf.value.handler?.becameWritable()
                    case .isDisconnected: loopBoundSelf.value.close()
                    }
                }
            }
            handler.received(request)
            handler.endOfRequests()
        } catch {
            finish(error)
        }
    }

    var isWritable: Bool { lines.hasRoom }

    func send(_ message: ByteBuffer) {
        do throws(GRPCStatus) {
            lines.add(GatewayJSON.result(try write(message)))
        } catch {
            finish(error)
        }
    }

    func flush() {}

    func finish(_ status: GRPCStatus) {
        if status.code != .ok { lines.add(GatewayJSON.streamError(status)) }
        lines.finish()
        // Close later, because the handler is still on the call stack.
        let loopBoundSelf = NIOLoopBound(self, eventLoop: eventLoop)
        eventLoop.execute { loopBoundSelf.value.close() }
    }

    private func close() {
        handler?.closed()
        handler = nil
    }
}

extension GatewayJSON {
    /// Returns the last line of a failed stream. As in etcd, its format differs from a unary call's error and it has no
    /// trailing newline.
    static func streamError(_ status: GRPCStatus) -> [UInt8] {
        let http = HTTPStatus(status.gatewayStatus)
        return JSONWriter.etcdObject { json in
            json.name("error")
            json.object { json in
                json.member("grpc_code", Int64(status.code.rawValue))
                json.member("http_code", Int64(http.code))
                json.member("message", status.message)
                json.member("http_status", http.reason)
            }
        }
    }
}

/// A queue of lines between a watch's event loop and the task that sends them.
final class GatewayLines: Sendable {
    enum Event { case hasRoom, isDisconnected }

    private typealias Waiter = CheckedContinuation<[UInt8]?, Never>

    private struct State {
        var lines: [[UInt8]] = []
        var isFinished = false
        var isDisconnected = false
        /// Whether `hasRoom` has returned false, so that the watch is waiting for room.
        var isBlocked = false
        var waiter: Waiter?
        var notify: (@Sendable (Event) -> Void)?
    }

    private let state = Mutex(State())
    /// The queue length at which the watch must pause. It may still add the lines that it is producing.
    static let maxLines = 16

    /// - Parameter notify: Called when there is room again, and when the client disconnects.
    func connect(_ notify: @escaping @Sendable (Event) -> Void) {
        let isDisconnected = state.withLock { state in
            state.notify = notify
            return state.isDisconnected
        }
        if isDisconnected { notify(.isDisconnected) }
    }

    var hasRoom: Bool {
        state.withLock { state in
            if state.lines.count >= Self.maxLines { state.isBlocked = true }
            return !state.isBlocked
        }
    }

    func add(_ line: [UInt8]) {
        let waiter = state.withLock { state -> Waiter? in
            guard !state.isDisconnected, !state.isFinished else { return nil }
            guard state.waiter == nil else {
                defer { state.waiter = nil }
                return state.waiter
            }
            state.lines.append(line)
            return nil
        }
        waiter?.resume(returning: line)
    }

    /// Whether the producer has finished the stream.
    var isFinished: Bool { state.withLock { $0.isFinished } }

    /// Marks the end of the lines.
    func finish() {
        let waiter = state.withLock { state in
            state.isFinished = true
            defer { state.waiter = nil }
            return state.waiter
        }
        waiter?.resume(returning: nil)
    }

    /// Discards the lines because the client has disconnected or cancelled.
    func end() {
        let (waiter, notify) = state.withLock { state in
            let notify = state.isDisconnected ? nil : state.notify
            state.isDisconnected = true
            state.lines = []
            defer { state.waiter = nil }
            return (state.waiter, notify)
        }
        waiter?.resume(returning: nil)
        notify?(.isDisconnected)
    }

    /// Returns the next line, or nil after the last one or if the task is cancelled. Call from a single task.
    func next() async -> [UInt8]? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { (waiter: Waiter) in
                let (ready, notify) = state.withLock { state -> ([UInt8]??, (@Sendable (Event) -> Void)?) in
                    if !state.lines.isEmpty {
                        let line = state.lines.removeFirst()
                        guard state.isBlocked, state.lines.count < Self.maxLines / 2 else { return (.some(line), nil) }
                        state.isBlocked = false
                        return (.some(line), state.notify)
                    }
                    // An earlier cancellation found no waiter to resume, so check for it here.
                    if state.isFinished || state.isDisconnected || Task.isCancelled { return (.some(nil), nil) }
                    state.waiter = waiter
                    return (nil, nil)
                }
                notify?(.hasRoom)
                if let ready { waiter.resume(returning: ready) }
            }
        } onCancel: {
            end()
        }
    }
}
