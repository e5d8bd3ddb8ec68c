import Basics
import FoundationEssentials
import NIOCore
import Synchronization

/// The service manager that has started the server, such as systemd: hears from it how it is (`sd_notify`), and has
/// perhaps opened sockets for it.
///
/// Without one all of this has no effect. From any thread.
final class ServiceManager: Sendable {
    /// What the manager knows of the server.
    private enum Phase { case starting, ready, reloading, stopping }

    private struct State {
        var phase = Phase.starting
        var place = ""
        /// What it was told last, for people.
        var status = ""
        /// Whether the parts of the server run.
        var runs = false
        /// Processor time at the last look at a start, in seconds.
        var effort = 0.0
    }

    /// Sockets that it has opened for the server, whatever for.
    let sockets: [GivenSocket]
    /// What its user should know.
    let warnings: [String]
    /// Nil: nobody listens.
    private let socket: NotifySocket?
    /// So often it wants to hear that the server lives; nil: never.
    private let lifeSignPause: TimeAmount?
    private let state = Mutex(State())

    /// How often a start that takes long asks for more time, and how much it gets each time.
    private static let startPause = TimeAmount.seconds(5)
    private static let startTime = Duration.seconds(30)

    /// Takes what a manager has to say to this process out of its environment.
    static func takeOver() throws(UserError) -> ServiceManager {
        let environment = ProcessFacts.environment
        ManagerCalls.forget(variables)
        return try ServiceManager(environment, pid: ProcessInfo.processInfo.processIdentifier)
    }

    private static let variables = [
        "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES",
    ]

    init(_ environment: [String: String], pid: Int32) throws(UserError) {
        sockets = try GivenSocket.all(environment, pid: pid)
        let place = environment["NOTIFY_SOCKET"] ?? ""
        socket = place.isEmpty ? nil : NotifySocket(place)
        warnings =
            place.isEmpty || socket != nil
            ? [] : ["NOTIFY_SOCKET has no effect: \(PlainText.quoted(place)) is not a valid Unix socket address"]
        let isForUs = environment["WATCHDOG_PID"].map { $0 == "\(pid)" } ?? true
        let microseconds = environment["WATCHDOG_USEC"].flatMap { Int64($0) } ?? 0
        lifeSignPause = isForUs && microseconds > 1 ? .microseconds(microseconds / 2) : nil
    }

    var isThere: Bool { socket != nil }

    // MARK: The life of the server

    /// From now on the manager hears in time that the server lives, and gives a long start more time as long as that
    /// goes on.
    ///
    /// - Parameters:
    ///   - eventLoop: one that never waits for a lock.
    ///   - isAlive: whether all parts of the server live; waits for nothing.
    func follow(on eventLoop: any EventLoop, isAlive: @escaping @Sendable () -> Bool) {
        guard isThere else { return }
        if let lifeSignPause {
            eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: lifeSignPause) { _ in
                if isAlive() { self.socket?.send("WATCHDOG=1", waits: false) }
            }
        }
        eventLoop.scheduleRepeatedTask(initialDelay: Self.startPause, delay: Self.startPause) { task in
            guard self.state.withLock({ $0.phase == .starting }) else { return task.cancel() }
            if isAlive(), self.makesProgress() {
                self.socket?.send(Self.extending(by: Self.startTime), waits: false)
            }
        }
    }

    /// Whether a start has done anything since the last look: one that waits for ever for itself is not to go on. The
    /// parts of the server, once they run, are watched otherwise, and may wait for other nodes.
    private func makesProgress() -> Bool {
        let effort = ProcessMetrics.usage?.processorSeconds ?? 0
        return state.withLock { state in
            defer { state.effort = effort }
            return state.runs || effort > state.effort
        }
    }

    private static func extending(by time: Duration) -> String {
        "EXTEND_TIMEOUT_USEC=\(time.wholeMilliseconds * 1_000)"
    }

    /// The parts of the server run, and it waits for them to be ready.
    func running() { state.withLock { $0.runs = true } }

    /// The server answers: its start is over.
    func ready(at place: String) {
        let status = ManagerReport.line(notReady: [], degradations: [], place: place)
        let isNews = state.withLock { state in
            guard state.phase == .starting else { return false }
            state.phase = .ready
            state.place = place
            state.status = status
            return true
        }
        if isNews { send(["READY=1", Self.shown(status)]) }
    }

    /// Where the server listens; empty until it is ready.
    var place: String { state.withLock { $0.place } }

    /// Files and settings are read again. What comes before the start is over is part of it.
    func reloading() {
        guard move(from: .ready, to: .reloading) else { return }
        // The clock of `CLOCK_MONOTONIC`, by which the manager tells this message from those before its order.
        let now = NIODeadline.now().uptimeNanoseconds / 1_000
        send(["RELOADING=1", "MONOTONIC_USEC=\(now)", Self.shown("Reloading configuration")])
    }

    func reloaded() {
        guard move(from: .reloading, to: .ready) else { return }
        send(["READY=1", Self.shown(state.withLock { $0.status })])
    }

    /// The server was told to stop.
    ///
    /// - Parameter time: how long it may go on until then.
    func stopping(within time: Duration) {
        state.withLock { $0.phase = .stopping }
        send(
            [
                "STOPPING=1", Self.extending(by: time + .seconds(5)),
                Self.shown("Stopping (timeout \(DurationText.format(time)))"),
            ])
    }

    /// Says how the server is, for people, when that is news.
    func tell(_ status: String) {
        let isNews = state.withLock { state in
            guard state.status != status, state.phase == .starting || state.phase == .ready else { return false }
            state.status = status
            return true
        }
        if isNews { send([Self.shown(status)]) }
    }

    private func move(from old: Phase, to new: Phase) -> Bool {
        state.withLock { state in
            guard state.phase == old else { return false }
            state.phase = new
            return true
        }
    }

    private func send(_ lines: [String]) { socket?.send(lines.joined(separator: "\n"), waits: true) }

    private static func shown(_ status: String) -> String { "STATUS=" + PlainText.oneLine(String(status.prefix(500))) }
}
