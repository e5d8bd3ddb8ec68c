import Synchronization

/// Tracks whether the server as a whole is starting or stopping, and so should receive no traffic.
final class Readiness: Sendable {
    private let reasons: Mutex<[String]>

    /// Starts in the not-ready state.
    init() { reasons = Mutex([Self.starting]) }

    /// The initial reason for not being ready.
    static let starting = "starting"

    /// The reasons why the node is not ready. Empty if it is ready.
    var notReady: [String] { reasons.withLock { $0 } }

    var isReady: Bool { notReady.isEmpty }

    /// Records that all listeners are open. Has no effect if shutdown has already begun.
    func started() { reasons.withLock { if $0 == [Self.starting] { $0 = [] } } }

    /// Records that shutdown has begun. The node never becomes ready again.
    func stopping() { reasons.withLock { $0 = ["shutting down"] } }
}
