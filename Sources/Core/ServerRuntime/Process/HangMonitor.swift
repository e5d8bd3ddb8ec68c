package import Logging
package import NIOCore
import ServiceLifecycle
import Synchronization

/// Checks once a second that the server is responsive: its threads, event loops and tasks, and the locks that they
/// share.
///
/// The monitor never blocks. It runs on an event loop where nothing waits for a lock, and only records which components
/// have made no progress since the last check.
package final class HangMonitor: Service, ServerPart {
    private struct State {
        var stalls = StallCounter(parts: 0)
        var lastCheck: NIODeadline?
        var unresponsive: [String] = []
    }

    private static let period = TimeAmount.seconds(1)
    /// A check that runs this late says little about other components: the host is overloaded, or the process was
    /// suspended.
    private static let maxLateness = TimeAmount.milliseconds(500)

    private let eventLoop: any EventLoop
    private let parts: ServerParts
    private let probes: [Probe]
    private let logger: Logger
    private let state = Mutex(State())

    /// A small job that a task runs on request, to show that it can still make progress.
    private struct Probe: Sendable {
        let signal: LivenessSignal
        /// The pending request: a callback that reports that the job has run.
        private let echoes: AsyncStream<@Sendable () -> Void>
        private let work: @Sendable () -> Void

        init(_ name: String, _ work: @escaping @Sendable () -> Void = {}) {
            let (echoes, requests) = AsyncStream<@Sendable () -> Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
            self.echoes = echoes
            self.work = work
            signal = .echo(name) { requests.yield($0) }
        }

        func respond() async {
            for await echo in echoes {
                work()
                echo()
            }
        }
    }

    /// - Parameters:
    ///   - locks: The shared locks to monitor, each with a closure that acquires and releases it.
    ///   - eventLoop: An event loop that never waits for a lock.
    package init(
        _ parts: ServerParts, locks: KeyValuePairs<String, @Sendable () -> Void>, eventLoop: any EventLoop,
        logger: Logger
    ) {
        self.parts = parts
        probes = [Probe("tasks")] + locks.map { Probe($0.key, $0.value) }
        self.eventLoop = eventLoop
        self.logger = logger
    }

    /// The components that have been unresponsive for several seconds.
    package var livenessFailures: [String] { state.withLock { $0.unresponsive }.map { "\($0): unresponsive" } }

    package func run() async throws {
        let signals = parts.livenessSignals + probes.map(\.signal)
        state.withLock { $0.stalls = StallCounter(parts: signals.count) }
        let timer = eventLoop.scheduleRepeatedTask(initialDelay: Self.period, delay: Self.period) { _ in
            self.check(signals)
        }
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for probe in self.probes { group.addTask { await probe.respond() } }
            }
        }
        timer.cancel()
    }

    private func check(_ signals: [LivenessSignal]) {
        let counts = signals.map { $0.count() }
        let now = eventLoop.now
        let (before, after) = state.withLock { state in
            let isLate = state.lastCheck.map { now - $0 > Self.period + Self.maxLateness } ?? true
            state.lastCheck = now
            let before = state.unresponsive
            state.unresponsive = state.stalls.check(counts, isLate: isLate).map { signals[$0].name }
            return (before, state.unresponsive)
        }
        for name in after where !before.contains(name) {
            logger.critical("server component is unresponsive", metadata: ["part": "\(name)"])
        }
        for name in before where !after.contains(name) {
            logger.notice("server component is responsive again", metadata: ["part": "\(name)"])
        }
    }
}

/// Counts, for each component, the consecutive checks in which it made no progress.
struct StallCounter {
    /// The number of consecutive checks without progress after which a component counts as hung.
    static let maxMissedChecks = 5
    /// The same limit for checks that ran late, so that hangs are still detected on a constantly overloaded host.
    static let maxMissedLateChecks = 30

    private var last: [UInt64?]
    private var missed: [(checks: Int, lateChecks: Int)]

    init(parts: Int) {
        last = Array(repeating: nil, count: parts)
        missed = Array(repeating: (0, 0), count: parts)
    }

    /// Records each component's progress counter and returns the indices of those that are hung. A nil counter means
    /// that no progress is expected.
    mutating func check(_ counts: [UInt64?], isLate: Bool) -> [Int] {
        zip(last.indices, counts).filter { part, count in
            defer { last[part] = count }
            guard let count, count == last[part] else {
                missed[part] = (0, 0)
                return false
            }
            if isLate { missed[part].lateChecks += 1 } else { missed[part].checks += 1 }
            return missed[part].checks >= Self.maxMissedChecks || missed[part].lateChecks >= Self.maxMissedLateChecks
        }.map(\.0)
    }
}
