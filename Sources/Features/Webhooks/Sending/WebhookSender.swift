import Logging
import RegistryStore
import Synchronization

/// Sends the messages of one webhook. Every node that has the webhook runs one, and they take turns through a claim.
actor WebhookSender {
    struct Status: Sendable {
        var delivered: Int = 0
        var failed: Int = 0
        /// The events that are due.
        var queued: Int = 0
        var omitted: Int = 0
        /// Why the last delivery failed, until the events have been delivered by any node.
        var problem: String?
        var isPosting: Bool = false
    }

    /// How long concurrent claims may take to reach every node, after which all agree on the winner.
    private static let settleMilliseconds: Int64 = 2_000
    /// How long a claim lasts after a node has seen it change. It covers settling and `Webhook.timeout`.
    private static let claimMilliseconds: Int64 = 12_000
    /// The first pause is longer than a claim, so that a node that can reach the webhook gets its turn.
    private static let retryMilliseconds: ClosedRange<Int64> = 15_000...60_000
    /// After a longer gap between steps, the process has been suspended and its data may be outdated.
    private static let maxGapMilliseconds: Int64 = 30_000
    private static let sweepMilliseconds: Int64 = 60_000

    nonisolated let webhook: Webhook
    private nonisolated let published = Mutex(Status())
    private let environment: SenderEnvironment
    private var store: NoticeStore
    private var planner: NoticePlanner
    private var wasIsolated: Bool = false
    // All times are in monotonic milliseconds.
    private var observedAt: Int64
    private var seenClaim: (value: [UInt8]?, since: Int64) = (nil, 0)
    /// This node's claim while it settles. The value is nil if the store has refused it.
    private var ownClaim: (value: [UInt8]?, since: Int64)?
    private var nextAttempt: Int64 = .min
    private var retryPause: Int64 = WebhookSender.retryMilliseconds.lowerBound
    private var nextSweep: Int64

    init(_ webhook: Webhook, _ environment: SenderEnvironment) {
        self.webhook = webhook
        self.environment = environment
        store = NoticeStore(webhook: webhook.id, environment)
        planner = NoticePlanner(limit: environment.maxIncidents)
        observedAt = environment.clock.monotonicMilliseconds()
        nextSweep = observedAt + Self.sweepMilliseconds
    }

    nonisolated var status: Status { published.withLock { $0 } }
    private var now: Int64 { environment.clock.monotonicMilliseconds() }

    /// Looks for incidents, and takes the next step toward a message. Calls must not overlap.
    ///
    /// - Returns: The pause before the next call, which limits the search to about a twentieth of a core.
    @discardableResult
    func step() async -> Duration {
        let start: Int64 = now
        let observation: Observation? = await observe()
        let pause: Duration = .milliseconds(min(max(1_000, 20 * (now - start)), 4_000))
        guard let observation else { return pause }
        let claim: Entry? = store.claim
        if claim?.storedValue != seenClaim.value { seenClaim = (claim?.storedValue, now) }
        if let own = ownClaim {
            guard now - own.since >= Self.settleMilliseconds else { return pause }
            ownClaim = nil
            // Without a claim, every node sends. Duplicates are better than silence.
            if own.value == nil || own.value == seenClaim.value, now - own.since < Self.claimMilliseconds {
                await send()
            }
        } else if planner.hasMessage, now >= nextAttempt,
            claim == nil || now - seenClaim.since >= Self.claimMilliseconds
        {
            await takeClaim(from: claim)
        } else if now >= nextSweep {
            await sweep(observation)
        }
        return pause
    }

    /// Returns nil, and forgets what it has seen, while this node's data is in doubt.
    private func observe() async -> Observation? {
        defer {
            let (queued, omitted): (Int, Int) = (planner.dueCount, planner.omitted)
            if queued == 0 { retryPause = Self.retryMilliseconds.lowerBound }
            published.withLock { status in
                status.queued = queued
                status.omitted = omitted
                if queued == 0 { status.problem = nil }
            }
        }
        guard environment.incidents.doubt == nil else {
            startOver()
            return nil
        }
        guard let observation = await environment.incidents.observe(limit: environment.maxIncidents) else { return nil }
        // A node that has been cut off or suspended needs time to sync.
        if wasIsolated && !observation.isIsolated || now - observedAt > Self.maxGapMilliseconds { startOver() }
        wasIsolated = observation.isIsolated
        observedAt = now
        planner.update(observation, notices: store.read(), now: environment.clock.now)
        return observation
    }

    private func startOver() {
        planner = NoticePlanner(limit: environment.maxIncidents)
        ownClaim = nil
    }

    private func takeClaim(from previous: Entry?) async {
        let value: [UInt8] = store.makeClaim()
        do throws(RegistryError) {
            try await store.write(claim: value, over: previous)
            ownClaim = (value, now)
        } catch {
            if case .preconditionFailed = error { return }
            logStoreFailure(error)
            ownClaim = (nil, now)
        }
    }

    private func send() async {
        let time: Int64 = environment.clock.unixMilliseconds()
        let events: [Notice] = planner.dueEvents(sentAt: time)
        guard !events.isEmpty else { return }
        published.withLock { $0.isPosting = true }
        defer { published.withLock { $0.isPosting = false } }
        let failure: String? = await environment.post(webhook, Message(events, node: environment.node, time: time).body)
        record(failure, eventCount: events.count)
        guard failure == nil else {
            nextAttempt = now + retryPause
            retryPause = min(2 * retryPause, Self.retryMilliseconds.upperBound)
            return
        }
        nextAttempt = now + Self.claimMilliseconds
        store.add(events)
        await save()
    }

    private func record(_ failure: String?, eventCount: Int) {
        let previous: String? = published.withLock { status in
            if failure == nil { status.delivered += 1 } else { status.failed += 1 }
            return exchange(&status.problem, with: failure)
        }
        var metadata: Logger.Metadata = ["server": "\(webhook.origin)", "count": "\(eventCount)"]
        guard let failure else { return environment.logger.info("message delivered", metadata: metadata) }
        metadata["reason"] = "\(failure)"
        if failure != previous { environment.logger.warning("cannot deliver a message; retrying", metadata: metadata) }
    }

    private func save() async {
        do throws(RegistryError) {
            try await store.save()
        } catch {
            logStoreFailure(error)
        }
    }

    private func sweep(_ observation: Observation) async {
        nextSweep = now + Self.sweepMilliseconds
        await save()
        var swept: NoticeStore = store
        await swept.sweep(limit: environment.maxIncidents, inProgress: observation.incidents)
        store = swept
    }

    private func logStoreFailure(_ error: RegistryError) {
        environment.logger.warning(
            "cannot store a webhook's state, so other nodes may repeat its messages",
            metadata: ["server": "\(webhook.origin)", "reason": "\(error)"])
    }
}
