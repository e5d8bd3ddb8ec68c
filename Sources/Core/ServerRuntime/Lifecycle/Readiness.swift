import Synchronization

/// Tracks whether the server as a whole is starting or stopping, and so should receive no traffic.
package final class Readiness: Sendable {
    private let reasons: Mutex<[String]>

    /// Starts in the not-ready state.
    package init() { reasons = Mutex([Self.starting]) }

    /// The initial reason for not being ready.
    package static let starting = "starting"

    /// The reasons why the node is not ready. Empty if it is ready.
    package var notReady: [String] { reasons.withLock { $0 } }

    package var isReady: Bool { notReady.isEmpty }

    /// Records that all listeners are open. Has no effect if shutdown has already begun.
    package func started() { reasons.withLock { if $0 == [Self.starting] { $0 = [] } } }

    /// Records that shutdown has begun. The node never becomes ready again.
    package func stopping() { reasons.withLock { $0 = ["shutting down"] } }
}
