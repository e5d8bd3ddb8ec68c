import DNSWire
import Logging
import RegistryStore
import Synchronization

/// Sends NOTIFY to the secondaries (RFC 1996), and checks that none of them holds a later serial than this node's.
final class Notifier: Sendable {
    /// The result of one NOTIFY. The raw values are metric labels.
    enum Outcome: String, CaseIterable {
        case ok, rejected, unanswered
    }

    private struct State {
        var secondaries: [Secondary] = []
        /// How long after a change the secondaries are probed, in milliseconds.
        var probeDelay: Int64 = 0
        /// The longest time between two probes, in milliseconds.
        var probeInterval: Int64 = 0
        /// The markers of the serials that periodic probes have overtaken without gossip.
        var overtakenMarkers: [NotifySchedule.Job: Set<UInt8>] = [:]
        var schedule = NotifySchedule()
        /// The zones that each secondary has been scheduled for at least once.
        var known: [Secondary: Set<OwnerName>] = [:]
        /// The serial in the last NOTIFY, by secondary and zone.
        var announced: [Secondary: [OwnerName: Serial]] = [:]
        /// Why the last NOTIFY failed, by secondary and zone.
        var failures: [Secondary: [OwnerName: SecondaryClient.Failure]] = [:]
        var counts: [Secondary: [Outcome: Int]] = [:]
    }

    private let client: SecondaryClient
    private let serials: SerialStore
    private let clock: RegistryClock
    private let logger: Logger
    private let state = Mutex(State())

    init(client: SecondaryClient, serials: SerialStore, clock: RegistryClock, logger: Logger) {
        self.client = client
        self.serials = serials
        self.clock = clock
        self.logger = logger
    }

    func use(_ configuration: TransferConfiguration) {
        let secondaries = configuration.secondaries
        state.withLock { state in
            state.secondaries = secondaries
            state.probeDelay = Int64(configuration.retry) * 1000
            state.probeInterval = Int64(configuration.refresh) * 500
            state.schedule.retain(secondaries)
            state.known = state.known.filter { secondaries.contains($0.key) }
            state.announced = state.announced.filter { secondaries.contains($0.key) }
            state.failures = state.failures.filter { secondaries.contains($0.key) }
            state.counts = state.counts.filter { secondaries.contains($0.key) }
        }
    }

    /// Schedules the messages for changed zones, new zones and new secondaries, and returns the jobs to perform now.
    func startJobs(for publisher: ZonePublisher) -> [NotifySchedule.Job] {
        let (versions, changed) = (publisher.versions, publisher.takeChanged())
        let zones = Set(versions.keys)
        let now = clock.monotonicMilliseconds()
        // A serial that only overtakes another node's causes no probe, or two nodes would overtake each other forever.
        let overtaken = publisher.zonesWithOutdatedSerials
        let counted = serials.withTable { table, _ in zones.filter { table[$0] != nil } }
        return state.withLock { state in
            state.overtakenMarkers = state.overtakenMarkers.filter {
                zones.contains($0.key.apex) && state.secondaries.contains($0.key.secondary)
            }
            for secondary in state.secondaries {
                // A secondary may take a later serial from a stray node at any time, and then finds ours outdated.
                for apex in counted {
                    let job = NotifySchedule.Job(secondary: secondary, apex: apex, kind: .periodicProbe)
                    state.schedule.request(job, due: now + state.probeInterval)
                }
                let new = zones.subtracting(state.known.updateValue(zones, forKey: secondary) ?? [])
                state.failures[secondary] = state.failures[secondary]?.filter { zones.contains($0.key) }
                for apex in new.union(changed) {
                    let delay = new.contains(apex) ? 0 : state.probeDelay
                    state.schedule.request(.init(secondary: secondary, apex: apex, kind: .probe), due: now + delay)
                }
                // An SOA query or a transfer may already have published the serial that overtakes another.
                state.announced[secondary] = state.announced[secondary]?.filter { zones.contains($0.key) }
                let reissued = state.announced[secondary, default: [:]].filter { versions[$0]?.serial != $1 }.keys
                for apex in new.union(changed).union(overtaken).union(reissued) {
                    state.schedule.request(.init(secondary: secondary, apex: apex, kind: .notify), due: now)
                }
            }
            return state.schedule.start(now: now)
        }
    }

    /// Performs a job that `startJobs` returned.
    func perform(_ job: NotifySchedule.Job, publisher: ZonePublisher) async {
        let needsRetry = job.kind == .notify ? await notify(job, publisher) : await probe(job)
        state.withLock { $0.schedule.finish(job, needsRetry: needsRetry, now: clock.monotonicMilliseconds()) }
    }

    /// Returns whether to try again.
    private func notify(_ job: NotifySchedule.Job, _ publisher: ZonePublisher) async -> Bool {
        guard let version = await publisher.currentVersion(of: job.apex) else { return true }
        state.withLock { $0.announced[job.secondary, default: [:]][job.apex] = version.serial }
        var failure: SecondaryClient.Failure?
        do { try await client.notify(job.secondary, of: version.soa) } catch { failure = error }
        let outcome: Outcome = failure == nil ? .ok : failure == .noResponse ? .unanswered : .rejected
        let previous = state.withLock { [failure] state in
            state.counts[job.secondary, default: [:]][outcome, default: 0] += 1
            defer { state.failures[job.secondary, default: [:]][job.apex] = failure }
            return state.failures[job.secondary]?[job.apex]
        }
        var metadata: Logger.Metadata = ["secondary": "\(job.secondary)", "zone": "\(job.apex)"]
        if let failure, failure != previous {
            metadata["reason"] = "\(failure)"
            logger.warning("cannot notify a secondary", metadata: metadata)
        } else if failure == nil {
            metadata["serial"] = "\(version.serial)"
            logger.log(level: previous == nil ? .debug : .info, "secondary notified", metadata: metadata)
        }
        return failure == .noResponse
    }

    /// Overtakes a serial that the secondary has from another node or an earlier process. Returns whether to try again.
    private func probe(_ job: NotifySchedule.Job) async -> Bool {
        guard serials.withTable({ table, _ in table[job.apex] != nil }) else { return false }
        let serial: Serial?
        do {
            serial = try await client.serial(of: job.apex, at: job.secondary)
        } catch {
            return error == .noResponse && job.kind == .probe
        }
        guard let serial, let counter = serials.withTable({ table, _ in table[job.apex] }), !counter.knows(serial)
        else {
            return false
        }
        if job.kind == .periodicProbe, counter.policy.reissueDelay != nil {
            // A marker that comes back belongs to another node of the same registry, which would overtake in turn.
            let marker = UInt8(truncatingIfNeeded: serial.value)
            guard state.withLock({ $0.overtakenMarkers[job, default: []].insert(marker).inserted }) else {
                return false
            }
        }
        serials.withTable { table, _ in table[job.apex]?.overtake(serial) }
        logger.info(
            "a secondary has a later serial; continuing after it",
            metadata: ["secondary": "\(job.secondary)", "zone": "\(job.apex)", "serial": "\(serial)"])
        state.withLock { state in
            let now = clock.monotonicMilliseconds()
            state.schedule.request(.init(secondary: job.secondary, apex: job.apex, kind: .notify), due: now)
        }
        return false
    }

    // MARK: Reporting

    var pendingCount: Int { state.withLock { $0.schedule.pendingCount } }

    var counts: [(secondary: Secondary, outcomes: [Outcome: Int])] {
        state.withLock { state in state.secondaries.map { ($0, state.counts[$0] ?? [:]) } }
    }

    /// One line for each secondary that acknowledges no zone. A secondary need not mirror all of them.
    var problems: [String] {
        state.withLock { state in
            state.secondaries.compactMap { secondary in
                guard let failures = state.failures[secondary], failures.count >= state.known[secondary]?.count ?? 0,
                    let first = failures.min(by: { $0.key < $1.key })
                else { return nil }
                return "cannot notify \(secondary): \(first.value)"
            }
        }
    }
}
