import DNSServer
import Logging
import NIOCore
import RegistryStore
import ServiceLifecycle
import Synchronization

/// Checks once a second that the server is responsive: its threads, event loops and tasks, and the locks that they
/// share.
///
/// The monitor never blocks. It runs on an event loop where nothing waits for a lock, and only records which components
/// have made no progress since the last check.
final class HangMonitor: Service, ServerPart {
    private struct State {
        var silence = StallCounter(parts: 0)
        var lastCheck: NIODeadline?
        var silent: [String] = []
    }

    private static let period = TimeAmount.seconds(1)
    /// A check that runs this late says little about other components: the host is overloaded, or the process was
    /// suspended.
    private static let lateness = TimeAmount.milliseconds(500)

    private let eventLoop: any EventLoop
    private let parts: ServerParts
    private let probes: [Question]
    private let logger: Logger
    private let state = Mutex(State())

    /// A small job that a task runs on request, to show that it can still make progress.
    private struct Question: Sendable {
        let sign: LivenessSignal
        private let echoes: AsyncStream<@Sendable () -> Void>
        private let work: @Sendable () -> Void

        init(_ name: String, _ work: @escaping @Sendable () -> Void = {}) {
            let (echoes, wanted) = AsyncStream<@Sendable () -> Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
            self.echoes = echoes
            self.work = work
            sign = .echo(name) { wanted.yield($0) }
        }

        func answer() async {
            for await echo in echoes {
                work()
                echo()
            }
        }
    }

    /// - Parameter eventLoop: An event loop that never waits for a lock.
    init(
        _ parts: ServerParts, registry: Registry, view: DNSView, eventLoop: any EventLoop, logger: Logger
    ) {
        self.parts = parts
        probes = [
            Question("tasks"), Question("registry lock") { _ = registry.revision },
            Question("DNS view lock") { _ = view.counts },
        ]
        self.eventLoop = eventLoop
        self.logger = logger
    }

    /// The components that have been unresponsive for several seconds.
    var livenessFailures: [String] { state.withLock { $0.silent }.map { "\($0): unresponsive" } }

    func run() async throws {
        let signs = parts.livenessSignals + probes.map(\.sign)
        state.withLock { $0.silence = StallCounter(parts: signs.count) }
        let looking = eventLoop.scheduleRepeatedTask(initialDelay: Self.period, delay: Self.period) { _ in
            self.look(signs)
        }
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for question in self.probes { group.addTask { await question.answer() } }
            }
        }
        looking.cancel()
    }

    private func look(_ signs: [LivenessSignal]) {
        let counts = signs.map { $0.count() }
        let now = eventLoop.now
        let (before, after) = state.withLock { state in
            let isLate = state.lastCheck.map { now - $0 > Self.period + Self.lateness } ?? true
            state.lastCheck = now
            let before = state.silent
            state.silent = state.silence.look(counts, isLate: isLate).map { signs[$0].name }
            return (before, state.silent)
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
    private var missed: [(looks: Int, lateLooks: Int)]

    init(parts: Int) {
        last = Array(repeating: nil, count: parts)
        missed = Array(repeating: (0, 0), count: parts)
    }

    /// Records each component's progress counter and returns the indices of those that are hung. A nil counter means
    /// that no progress is expected.
    mutating func look(_ counts: [UInt64?], isLate: Bool) -> [Int] {
        zip(last.indices, counts).filter { part, count in
            defer { last[part] = count }
            guard let count, count == last[part] else {
                missed[part] = (0, 0)
                return false
            }
            if isLate { missed[part].lateLooks += 1 } else { missed[part].looks += 1 }
            return missed[part].looks >= Self.maxMissedChecks || missed[part].lateLooks >= Self.maxMissedLateChecks
        }.map(\.0)
    }
}
