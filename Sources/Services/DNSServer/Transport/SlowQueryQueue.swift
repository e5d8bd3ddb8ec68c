import DequeModule
import Dispatch
import RegistryStore
import Synchronization

/// Composes expensive responses on its own thread, so that they never delay a UDP thread or a TCP event loop.
///
/// A server has two: one for the responses that visit many names, and one for those that need new signatures.
package final class SlowQueryQueue: Sendable {
    /// Which queue a query waits in. Clients can invent any number of `low` queries, so those go last.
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
    /// Clients have retried or given up by then.
    static let timeoutMilliseconds: Int64 = 2000

    private struct Waiting {
        let job: Job
        let deadline: Int64
    }

    private struct State {
        var high: Deque<Waiting> = []
        var low: Deque<Waiting> = []
        var submitted: UInt64 = 0
        var rejected: UInt64 = 0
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
        state.withLock { ($0.high.count + $0.low.count, $0.submitted, $0.rejected) }
    }

    /// Queues a job without blocking. The job runs exactly once.
    func submit(_ priority: Priority, _ job: @escaping Job) {
        let waiting = Waiting(job: job, deadline: clock.monotonicMilliseconds() + Self.timeoutMilliseconds)
        let isQueued = state.withLock { state in
            state.submitted += 1
            switch priority {
            case .high where state.high.count < Self.highLimit: state.high.append(waiting)
            case .low where state.low.count < Self.lowLimit: state.low.append(waiting)
            default:
                state.rejected += 1
                return false
            }
            return true
        }
        guard isQueued else { return job(nil) }
        thread.async { self.runNext() }
    }

    private func runNext() {
        guard let next = state.withLock({ $0.high.popFirst() ?? $0.low.popFirst() }) else { return }
        guard clock.monotonicMilliseconds() <= next.deadline else {
            state.withLock { $0.rejected += 1 }
            return next.job(nil)
        }
        next.job(engine)
        // The thread that received the query has counted it.
        engine.value.counters.queries = 0
        engine.flush(to: totals)
    }
}
