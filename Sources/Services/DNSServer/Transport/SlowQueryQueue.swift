import Dispatch
import RegistryStore
import Synchronization

/// Composes expensive responses on its own thread, so that they never delay a UDP thread or a TCP event loop.
///
/// A server has two: one for the responses that visit many names, and one for those that need new signatures. Services
/// take turns, so that the queries for one cannot starve those for another.
package final class SlowQueryQueue: Sendable {
    /// Clients can invent any number of `low` queries, so those go last and get shorter turns.
    package enum Priority: Sendable {
        /// A large service or a signed record set: it is cached, so composing it once serves the queries behind it.
        case high
        /// A wildcard walk, a record type whose responses are not cached, or a signature for a made-up name.
        case low
    }

    /// Runs with the queue's engine, or with nil if the queue was full or the job has timed out.
    typealias Job = @Sendable (EngineBox?) -> Void

    /// How many jobs may wait, by priority.
    static let highLimit = 4096
    static let lowLimit = 256
    /// The length of a turn with high priority. One with low priority takes a millisecond.
    static let turnMilliseconds: Int64 = 8
    /// Clients have retried or given up by then.
    static let timeoutMilliseconds: Int64 = 2000

    /// The jobs that share their turns.
    package struct Lane: Hashable, Sendable {
        let priority: Priority
        /// The scope of the service that makes them slow.
        var scope: ChangeScope = .anyChange

        static var high: Lane { Lane(priority: .high) }
        static var low: Lane { Lane(priority: .low) }
    }

    private struct Waiting {
        let job: Job
        let deadline: Int64
    }

    private struct State {
        var jobs = FairQueue<Lane, Waiting>()
        var counts: [Priority: Int] = [:]
        var submitted: UInt64 = 0
        var rejected: UInt64 = 0

        var waiting: Int { counts.values.reduce(0, +) }
    }

    private let thread: DispatchQueue
    /// Used on `thread` only.
    private let engine: EngineBox
    let totals: EngineTotals
    private let clock: RegistryClock
    private let state = Mutex(State())

    init(label: String = "dns-slow", engine: EngineBox, totals: EngineTotals, clock: RegistryClock) {
        thread = DispatchQueue(label: label)
        engine.value.maySign = true
        self.engine = engine
        self.totals = totals
        self.clock = clock
    }

    /// Jobs that wait now, all that were submitted, and those that were rejected or timed out.
    var counts: (waiting: Int, submitted: UInt64, rejected: UInt64) {
        state.withLock { ($0.waiting, $0.submitted, $0.rejected) }
    }

    /// Queues a job without blocking. The job runs exactly once. At the limit, the job of a longer lane makes room.
    func submit(_ lane: Lane, _ job: @escaping Job) {
        let waiting = Waiting(job: job, deadline: clock.monotonicMilliseconds() + Self.timeoutMilliseconds)
        let isHigh: Bool = lane.priority == .high
        let rejected: Waiting? = state.withLock { state in
            state.submitted += 1
            var displaced: Waiting?
            if state.counts[lane.priority, default: 0] < (isHigh ? Self.highLimit : Self.lowLimit) {
                state.counts[lane.priority, default: 0] += 1
            } else {
                state.rejected += 1
                displaced = state.jobs.popExcess(for: lane) { $0.priority == lane.priority }
                if displaced == nil { return waiting }
            }
            state.jobs.append(waiting, for: lane, quantum: isHigh ? Self.turnMilliseconds : 1, goesFirst: isHigh)
            return displaced
        }
        if let rejected { return rejected.job(nil) }
        thread.async { self.runNext() }
    }

    private func runNext() {
        let next: (key: Lane, element: Waiting)? = state.withLock { state in
            let next: (key: Lane, element: Waiting)? = state.jobs.popFirst()
            if let next { state.counts[next.key.priority]? -= 1 }
            return next
        }
        guard let (lane, waiting) = next else { return }
        let start: Int64 = clock.monotonicMilliseconds()
        let isExpired: Bool = start > waiting.deadline
        if isExpired { state.withLock { $0.rejected += 1 } }
        waiting.job(isExpired ? nil : engine)
        // The thread that received the query has counted it.
        engine.value.counters.queries = 0
        engine.flush(to: totals)
        let isIdle: Bool = state.withLock { state in
            state.jobs.charge(lane, time: clock.monotonicMilliseconds() - start)
            if state.waiting == 0 { state.jobs = FairQueue() }
            return state.waiting == 0
        }
        if isIdle { engine.value.backlog.removeAll() }
    }
}
