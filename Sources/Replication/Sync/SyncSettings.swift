package import Logging
package import RegistryStore

/// Limits of the sync streams. The SyncStreams article describes what happens at each limit.
package struct SyncSettings: Hashable, Sendable {
    /// The maximum number of sessions served concurrently. Further requests get `bye(busy)`.
    package var maxServedSessions = 4
    /// The maximum number of inbound streams, including those without a session yet. Further streams are closed.
    package var maxStreams = 16
    /// The maximum number of concurrent pulls. Further pulls throw `locallyBusy`.
    package var maxPulls = 2
    /// The retry delay sent to a peer when this node is busy.
    package var retryMilliseconds: Int64 = 1_000
    /// The longest retry delay accepted from a busy peer, in milliseconds.
    package var maxRetryMilliseconds: Int64 = 60_000
    /// A stream that makes no progress for this long is closed.
    package var stallMilliseconds: Int64 = 10_000
    /// The maximum duration of a stream.
    package var streamMilliseconds: Int64 = 600_000
    /// The approximate size of a page.
    package var pageBytes = 262_144
    package var pageOperations = 1_024
    /// The maximum size of a frame from the serving peer.
    package var maxResponseBytes = 16_777_216
    /// The maximum size of a frame from the requesting peer.
    package var wantBytes = 4_194_304

    package init() {}
}

/// The injected dependencies of `SyncStreams`.
package struct SyncEnvironment: Sendable {
    package var clock = RegistryClock.system
    /// Sleeps for the given milliseconds. It may return early.
    package var sleep: @Sendable (Int64) async throws -> Void = { try await Task.sleep(for: .milliseconds($0)) }
    package var logger = Logger(label: "regdns.sync")

    package init() {}
}
