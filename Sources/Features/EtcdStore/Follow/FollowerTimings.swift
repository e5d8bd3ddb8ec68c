/// The follower's timeouts and intervals, in milliseconds.
package struct FollowerTimings: Sendable {
    /// How long a starting node waits for a quorum before it accepts a serializable list from one member.
    package var coldSerializable: Int64 = 10_000
    /// The timeout for creating a watch.
    package var watchCreation: Int64 = 5_000
    /// The interval between progress requests, which check that the watch is alive.
    package var progress: Int64 = 15_000
    /// The time without any message after which a watch is considered dead.
    package var idleTimeout: Int64 = 45_000
    /// The interval between audits, with 10% jitter.
    package var audit: Int64 = 600_000
    /// The interval between audits while the mirror lacks keys that did not fit.
    package var auditWithoutRoom: Int64 = 5_000
    /// The longest delay of the audit that follows a resumed watch. It is random, to spread the nodes' lists.
    package var auditAfterResume: Int64 = 2_000
    /// The delay between an audit's list and its comparison, so that in-flight events are not counted as missed.
    package var auditGrace: Int64 = 1_000
    /// The initial backoff limit. Each delay is random below the limit, which grows by a factor of 1.6 up to
    /// `maxBackoff`.
    package var minBackoff: Int64 = 50
    package var maxBackoff: Int64 = 5_000
    /// The limit while the cluster is unreachable. Once it is back, the mirror is outdated until the next attempt.
    package var maxReconnectDelay: Int64 = 1_500
    /// How long a watch must last to reset the backoff.
    package var goodWatch: Int64 = 30_000

    package init() {}
}
