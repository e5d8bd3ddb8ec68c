import Basics
import Synchronization

/// Runs request handlers synchronously on the event loop, and passes only those that must wait to the server's tasks.
///
/// A synchronous request finishes faster than a task can start, and its response can be batched with others from the
/// same read.
final class WorkQueue: Sendable {
    typealias Work = @Sendable () async -> Void

    /// The asynchronous work for the server's tasks. The stream has no limit of its own: an HTTP/1.1 connection has one
    /// request in flight, and HTTP/2 requests are charged to the shared memory budget.
    let work: AsyncStream<Work>

    private let submission: AsyncStream<Work>.Continuation
    private let isRunning = Atomic(false)
    /// Nil without a memory limit.
    private let admission: RequestAdmission?

    init(admission: RequestAdmission? = nil) {
        self.admission = admission
        (work, submission) = AsyncStream<Work>.makeStream(bufferingPolicy: .unbounded)
    }

    /// Starts running handlers synchronously. Requests submitted earlier are queued in `work`.
    func start() { isRunning.store(true, ordering: .relaxed) }

    /// Ends `work`.
    func finish() { submission.finish() }

    /// Runs a job. Must be called on its connection's event loop.
    func submit(_ job: HTTPJob) {
        guard let admission else { return run(job, holding: nil) }
        switch admission.decide(job.call) {
        case .run(let memory): run(job, holding: memory)
        case .runAlone(let memory): enqueue(holding: memory) { await admission.turn.take { await job.run()?() } }
        case .reject(let response): job.reply(response)
        }
    }

    private func run(_ job: HTTPJob, holding memory: MemoryBudget.Reservation?) {
        if !isRunning.load(ordering: .relaxed) {
            enqueue(holding: memory) { await job.run()?() }
        } else if let rest = job.run() {
            enqueue(holding: memory, rest)
        }
    }

    private func enqueue(holding memory: MemoryBudget.Reservation?, _ work: @escaping Work) {
        guard let memory else {
            submission.yield(work)
            return
        }
        submission.yield {
            await work()
            withExtendedLifetime(memory) {}
        }
    }
}
