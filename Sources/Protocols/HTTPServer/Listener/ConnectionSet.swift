import NIOCore
import Synchronization

/// Tracks a listener's open connections and enforces the connection limit.
final class ConnectionSet: Sendable {
    enum Admission {
        case admitted
        /// The connection limit is reached.
        case full
        /// The server is shutting down.
        case closing
    }

    private struct State {
        var channels: [ObjectIdentifier: any Channel] = [:]
        var isDraining = false
        var whenEmpty: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// Tracks a connection until it closes. Connections over the limit are tracked too, because they get an error
    /// response. Nothing is tracked during shutdown.
    func admit(_ channel: any Channel) -> Admission {
        let admission = state.withLock { state -> Admission in
            if state.isDraining { return .closing }
            let isFull = state.channels.count >= limit
            state.channels[ObjectIdentifier(channel)] = channel
            return isFull ? .full : .admitted
        }
        if admission != .closing { channel.closeFuture.whenComplete { _ in self.remove(channel) } }
        return admission
    }

    private func remove(_ channel: any Channel) {
        let whenEmpty = state.withLock { state in
            state.channels[ObjectIdentifier(channel)] = nil
            return state.channels.isEmpty ? state.whenEmpty : nil
        }
        whenEmpty?()
    }

    /// Stops admitting connections, closes idle ones, and closes the others after their response.
    ///
    /// - Parameter whenEmpty: Called when all connections are closed, possibly synchronously.
    func drain(whenEmpty: @escaping @Sendable () -> Void) {
        let channels = state.withLock { state in
            state.isDraining = true
            state.whenEmpty = whenEmpty
            return Array(state.channels.values)
        }
        if channels.isEmpty { return whenEmpty() }
        for channel in channels {
            channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }

    func closeAll() {
        for channel in state.withLock({ Array($0.channels.values) }) { channel.close(promise: nil) }
    }
}
