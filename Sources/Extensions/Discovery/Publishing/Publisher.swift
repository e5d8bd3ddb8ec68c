import Basics
package import Logging
import Synchronization

/// Keeps a remote registry in sync with a discovery source (`SourceFeed`), such as Docker or SSDP.
///
/// `PublisherCore` decides what to write; this type runs the timers and the I/O. An unreachable registry is retried
/// indefinitely. When it is back, everything is written again, since it may have lost its data.
package final class Publisher: Sendable {
    package struct Rules: Sendable {
        /// The lease in seconds; nil uses the registry's default.
        package var lease: Int?
        /// The interval between refreshes; nil means a third of the lease.
        package var renewal: Duration?
        /// The interval at which everything is listed and written again. If nil, the source is only listed again, every
        /// ten minutes.
        package var resync: Duration?
        /// Given the listing, returns a predicate for stale registrations in the registry, which are removed after each
        /// listing. Nil removes nothing.
        package var leftovers: (@Sendable ([SourceItem]) -> @Sendable (_ service: String, _ id: String) -> Bool)?

        package init() {}
    }

    private struct State: Sendable {
        var core: PublisherCore
        var readings: [String: SourceReading] = [:]
        /// The current warnings, so that each is logged only once.
        var warnings: Set<String> = []
        /// Whether a listing has arrived since stale registrations were last removed.
        var hasNewList = false
        var backoff = RetryBackoff(first: 250, longest: 30_000, resetThreshold: 1)
        /// When to next verify that the registry still has the registrations without a lease.
        var nextVerification = ContinuousClock.now + Publisher.verificationInterval
        /// When to retry the registry; nil while it is reachable.
        var retryAt: ContinuousClock.Instant?
    }

    private let rules: Rules
    private let target: any RegistryTarget
    /// Passes the source's events to the publisher, and returns the error that stopped the source, if any.
    private let follow: @Sendable (Publisher) async -> SourceError?
    private let logger: Logger
    private let state: Mutex<State>
    /// Wakes the write loop. Pending wake-ups are coalesced.
    private let wakeups: AsyncStream<Void>
    private let wakeup: AsyncStream<Void>.Continuation
    private let start = ContinuousClock.now

    private static let relist: Duration = .seconds(600)
    private static let verificationInterval: Duration = .seconds(30)
    /// The interval between checks for due work.
    private static let step: Duration = .milliseconds(250)

    package init<Source: SourceFeed>(
        _ source: Source, to target: any RegistryTarget, _ rules: Rules, logger: Logger
    ) {
        self.rules = rules
        self.target = target
        self.logger = logger
        let renewal = rules.renewal.map { Int64($0 / .milliseconds(1)) }
        let core = PublisherCore(hasGlobalIDs: target.hasGlobalIDs, renewal: renewal)
        state = Mutex(State(core: core))
        (wakeups, wakeup) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        follow = { publisher in
            do throws(SourceError) {
                try await source.follow { event in publisher.take(event) { source.read($0) } }
                return nil
            } catch {
                return error
            }
        }
    }

    /// Runs until the task is cancelled. Registrations are not removed.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.followSource() }
            group.addTask {
                while (try? await Task.sleep(for: Self.step)) != nil { self.wakeup.yield() }
            }
            group.addTask { for await _ in self.wakeups { await self.writePending() } }
        }
    }

    // MARK: The source

    private func followSource() async {
        var backoff = RetryBackoff(first: 250, longest: 30_000, resetThreshold: 60_000)
        var random = SystemRandomNumberGenerator()
        var lastFailure: SourceError?
        while !Task.isCancelled {
            let begin = ContinuousClock.now
            guard let failure = await session(), !Task.isCancelled else {
                if rules.resync != nil { state.withLock { $0.core.markAllPossiblyLost() } }
                lastFailure = nil
                continue
            }
            if failure != lastFailure {
                logger.error("\(failure.reason); keeping the current registrations and retrying")
            }
            lastFailure = failure
            let connectedTime = Int64((ContinuousClock.now - begin) / .milliseconds(1))
            try? await Task.sleep(for: .milliseconds(backoff.next(afterUse: connectedTime, random: &random)))
        }
    }

    /// Follows the source until it fails, or returns nil when the next full listing is due.
    private func session() async -> SourceError? {
        let time = rules.resync ?? Self.relist
        return await withTaskGroup(of: SourceError?.self) { group in
            group.addTask {
                if let failure = await self.follow(self) { return failure }
                // The source finished its listing and has no event stream.
                try? await ContinuousClock().sleepInSteps(for: time)
                return nil
            }
            group.addTask {
                try? await ContinuousClock().sleepInSteps(for: time)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }

    private func take<SourceObject>(_ event: SourceEvent<SourceObject>, _ read: (SourceObject) -> SourceReading) {
        let warnings = state.withLock { state in
            switch event {
            case .all(let sourceObjects):
                state.readings = sourceObjects.mapValues(read)
                state.hasNewList = true
            case .one(let id, let sourceObject): state.readings[id] = sourceObject.map(read)
            }
            let readings = state.readings.sorted { $0.key < $1.key }.map(\.value)
            state.core.want(readings.flatMap(\.items).compactMap(published))
            let warnings = Set(readings.flatMap(\.warnings))
            defer { state.warnings = warnings }
            return warnings.subtracting(state.warnings).sorted()
        }
        for warning in warnings { logger.warning("\(warning)") }
        wakeup.yield()
    }

    private func published(_ item: SourceItem) -> PublishedService? {
        guard var service = PublishedService(item) else { return nil }
        service.lease = rules.lease ?? target.defaultLease
        service.isOutOfService = service.isOutOfService && target.supportsOutOfService
        return service
    }

    // MARK: The registry

    private var now: Int64 { Int64((ContinuousClock.now - start) / .milliseconds(1)) }

    /// Performs the pending writes.
    private func writePending() async {
        do throws(TargetError) {
            try await verifyPermanentRegistrations()
        } catch {
            return handleOutage(error)
        }
        let (steps, retryAt, hasNewList) = state.withLock { state in
            (state.core.steps(now: now), state.retryAt, state.hasNewList)
        }
        let cleansUp = hasNewList && rules.leftovers != nil
        guard retryAt.map({ $0 <= .now }) ?? true, !steps.isEmpty || cleansUp else { return }
        do throws(TargetError) {
            for step in try await renewBatch(steps) where !Task.isCancelled { try await take(step) }
            if cleansUp { try await removeLeftovers() }
        } catch {
            return handleOutage(error)
        }
        let hasRecovered = state.withLock { state in
            defer { state.retryAt = nil }
            return state.retryAt != nil
        }
        if hasRecovered { logger.info("the registry is reachable again") }
    }

    /// Renews leases in one request if the registry supports that. Returns the remaining steps.
    private func renewBatch(_ steps: [PublisherCore.Step]) async throws(TargetError) -> [PublisherCore.Step] {
        let services = steps.compactMap(\.renewed)
        guard services.count > 1 else { return steps }
        let remaining = Set(try await target.refreshBatch(services).map(\.key))
        return steps.filter { step in
            guard let service = step.renewed, !remaining.contains(service.key) else { return true }
            state.withLock { $0.core.done(step, now: now) }
            return false
        }
    }

    /// Detects registrations that the registry lost without an observed outage, for example in a quick restart.
    private func verifyPermanentRegistrations() async throws(TargetError) {
        let isDue = state.withLock { state in
            guard state.retryAt == nil, state.nextVerification <= .now else { return false }
            state.nextVerification = .now + Self.verificationInterval
            return state.core.hasPermanent
        }
        guard isDue else { return }
        let keys = try await target.registered()
        state.withLock { $0.core.reconcile(keys) }
    }

    private func take(_ step: PublisherCore.Step) async throws(TargetError) {
        do throws(TargetError) {
            var lease: Int?
            switch step {
            case .register(let service): lease = try await register(service)
            case .refresh(let service): try await target.refresh(service)
            case .deregister(let service):
                try await target.deregister(service.key, on: service.node)
                logger.info("deregistered: \(service.key.id) (\(service.key.service))")
            }
            state.withLock { $0.core.done(step, lease: lease, now: now) }
        } catch {
            guard error.kind == .refused else { throw error }
            logger.warning("\(step.failureMessage): \(error.reason)")
            state.withLock { $0.core.refused(step, now: now) }
        }
    }

    /// Registers a service. If the registry rejects its check, registers it without the check.
    private func register(_ service: PublishedService) async throws(TargetError) -> Int? {
        var lease: Int?
        do throws(TargetError) {
            lease = try await target.register(service)
        } catch {
            guard error.kind == .refused, service.check != nil else { throw error }
            var plain = service
            plain.check = nil
            lease = try await target.register(plain)
            logger.warning("registered \(service.key.id) without its health check: \(error.reason)")
        }
        logger.info("registered: \(service.key.id) (\(service.key.service))")
        return lease
    }

    private func removeLeftovers() async throws(TargetError) {
        guard let leftovers = rules.leftovers else { return }
        let items = state.withLock { state in
            state.hasNewList = false
            return state.readings.values.flatMap(\.items)
        }
        let isLeftover = leftovers(items)
        for key in try await target.registered() where isLeftover(key.service, key.id) {
            guard !state.withLock({ $0.core.wants(key) }) else { continue }
            try await target.deregister(key, on: nil)
            logger.info("removed stale registration: \(key.id) (\(key.service))")
        }
    }

    /// Handles a failure of the registry: marks all registrations for rewriting and schedules a retry with backoff.
    private func handleOutage(_ failure: TargetError) {
        guard !Task.isCancelled else { return }
        var random = SystemRandomNumberGenerator()
        let isChange = state.withLock { state in
            state.core.markAllPossiblyLost()
            // Passing 1 reaches `resetThreshold`, so the backoff restarts with each new outage.
            let pause = state.backoff.next(afterUse: state.retryAt == nil ? 1 : 0, random: &random)
            defer { state.retryAt = .now + .milliseconds(pause) }
            return state.retryAt == nil
        }
        if isChange { logger.error("\(failure.reason); retrying until the registry responds") }
    }
}

extension PublisherCore.Step {
    /// The service to refresh; nil for other steps.
    fileprivate var renewed: PublishedService? {
        if case .refresh(let service) = self { service } else { nil }
    }

    /// The start of the log message for a rejected step.
    fileprivate var failureMessage: String {
        switch self {
        case .register(let service), .refresh(let service): "failed to register \(service.key.id)"
        case .deregister(let service): "failed to deregister \(service.key.id)"
        }
    }
}
