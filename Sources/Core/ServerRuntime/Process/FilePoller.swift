import Dispatch
import Glibc
import NIOPosix
import ServiceLifecycle
import Synchronization

/// Polls files for changes every two seconds, and on request, while the server runs.
///
/// Polling uses a dedicated low-priority thread, because reading a large file can take seconds.
package final class FilePoller: Sendable {
    private static let interval: DispatchTimeInterval = .seconds(2)
    private static let retryInterval: DispatchTimeInterval = .milliseconds(250)
    /// The `nice` value of the polling thread.
    private static let niceness: Int32 = 10

    private let wake = DispatchSemaphore(value: 0)
    private let wantsAll = Atomic<Bool>(false)
    private let isStopping = Atomic<Bool>(false)

    package init() {}

    /// Polls until graceful shutdown.
    ///
    /// - Parameter check: Checks the files. If `all` is true, it must reload every file, changed or not. It returns
    ///   whether to poll again soon, for example because a file is about to be replaced.
    package func run(_ check: @escaping @Sendable (_ all: Bool) -> Bool) async throws {
        let thread = NIOThreadPool(numberOfThreads: 1)
        thread.start()
        thread.submit { if $0 == .active { self.pollLoop(check) } }
        defer {
            isStopping.store(true, ordering: .releasing)
            wake.signal()
            // Do not delay shutdown for a read that is in progress.
            thread.shutdownGracefully { _ in }
        }
        try await gracefulShutdown()
    }

    /// Triggers a poll immediately. If `all` is true, every file is reloaded.
    package func pollNow(all: Bool) {
        if all { wantsAll.store(true, ordering: .releasing) }
        wake.signal()
    }

    private func pollLoop(_ check: (Bool) -> Bool) {
        _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, Self.niceness)
        var needsRescan = false
        while true {
            _ = wake.wait(timeout: .now() + (needsRescan ? Self.retryInterval : Self.interval))
            if isStopping.load(ordering: .acquiring) { return }
            needsRescan = check(wantsAll.exchange(false, ordering: .acquiringAndReleasing))
        }
    }
}
