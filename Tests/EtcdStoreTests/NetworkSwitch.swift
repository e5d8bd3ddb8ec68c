import NIOCore
import Synchronization

/// Lets a test cut the network between a store and its cluster.
final class NetworkSwitch: Sendable {
    /// Thrown for connection attempts while the network is cut.
    struct Shut: Error {}

    private struct State {
        var isShut = false
        var channels: [any Channel] = []
    }

    private let state = Mutex(State())

    /// For `GRPCClientConfiguration.configureTransport`.
    func pass(_ channel: any Channel) throws {
        try state.withLock { state in
            if state.isShut { throw Shut() }
            state.channels.append(channel)
        }
    }

    /// Closes all connections and rejects new ones.
    func shut() {
        let channels = state.withLock { state in
            state.isShut = true
            defer { state.channels = [] }
            return state.channels
        }
        for channel in channels { channel.close(promise: nil) }
    }

    func open() { state.withLock { $0.isShut = false } }
}
