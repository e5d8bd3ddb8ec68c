import Dispatch

/// Runs tasks on a thread outside the shared task pool. A serial queue gets a thread however busy that pool is.
final class ThreadExecutor: TaskExecutor {
    private let queue: DispatchQueue

    init(label: String) { queue = DispatchQueue(label: label) }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        // SAFETY: The job runs exactly once, and the closure retains the executor meanwhile.
        queue.async { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
