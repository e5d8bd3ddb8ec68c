import RegistryStore
import Synchronization

/// Does a follower's work one pass at a time and without tasks or timers, so that the simulator can run it. The caller
/// takes the place of the feed.
package struct SourceStepper {
    private let follower: SourceFollower
    /// When the next comparison and the next look at the members are due, in monotonic milliseconds.
    private var compareAt: Int64 = .min
    private var memberCheckAt: Int64 = .min

    package init(_ follower: SourceFollower) { self.follower = follower }

    /// Whether the current session must be replaced, to get a new listing.
    package var needsList: Bool { follower.core.withLock { $0.needsList } }

    /// Starts a session. Events of the previous one must not follow.
    package func beginSession() { follower.core.withLock { $0.beginSession() } }

    package mutating func take(_ event: SourceEvent<SourceReading>) {
        follower.core.withLock { $0.take(event, now: follower.time.clock.now) }
        compareAt = .min
    }

    /// Probes the source and writes the difference, if those are due.
    package mutating func step(isReachable: Bool) async {
        let now: Int64 = follower.time.clock.monotonicMilliseconds()
        if now >= memberCheckAt {
            memberCheckAt = now + SourceFollower.memberPause
            follower.core.withLock { core in
                if core.needsProbes { core.recordProbe(succeeded: isReachable, sentAt: now, now: now) }
            }
            if follower.isRoleChanging() { compareAt = now }
        }
        guard now >= compareAt, follower.canWrite else { return }
        compareAt = now + follower.rules.check
        await follower.settle()
    }
}
