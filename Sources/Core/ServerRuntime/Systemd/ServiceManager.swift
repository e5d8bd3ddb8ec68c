import Basics
import FoundationEssentials
import Metrics
package import NIOCore
package import Settings
import Synchronization

/// The service manager, such as systemd, that started the server. It receives status notifications (`sd_notify`) and
/// may pass in sockets.
///
/// If there is no manager, all methods do nothing. This type is thread-safe.
package final class ServiceManager: Sendable {
    /// The state last reported to the manager.
    private enum Phase { case starting, ready, reloading, stopping }

    private struct State {
        var phase = Phase.starting
        var listeners = ""
        /// The human-readable status that was last sent.
        var status = ""
        /// Whether the server's components have started.
        var isRunning = false
        /// The CPU time in seconds at the last check of startup progress.
        var cpuSeconds = 0.0
    }

    /// All sockets that the manager passed in.
    package let sockets: [InheritedSocket]
    /// Warnings about the manager's environment variables.
    package let warnings: [String]
    /// Nil if the manager does not accept notifications.
    private let socket: NotifySocket?
    /// The interval between watchdog notifications, or nil if the watchdog is disabled.
    private let watchdogInterval: TimeAmount?
    private let state = Mutex(State())

    /// How often a slow startup requests a timeout extension and, below, the length of each extension.
    private static let startupExtensionInterval = TimeAmount.seconds(5)
    private static let startupExtension = Duration.seconds(30)

    /// Reads the manager's environment variables and removes them from the environment.
    package static func takeOver() throws(UserError) -> ServiceManager {
        let environment = ProcessEnvironment.environment
        ServiceManagerSyscalls.unsetVariables(variables)
        return try ServiceManager(environment, pid: ProcessInfo.processInfo.processIdentifier)
    }

    private static let variables = [
        "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES",
    ]

    package init(_ environment: [String: String], pid: Int32) throws(UserError) {
        sockets = try InheritedSocket.all(environment, pid: pid)
        let socketName = environment["NOTIFY_SOCKET"] ?? ""
        socket = socketName.isEmpty ? nil : NotifySocket(socketName)
        warnings =
            socketName.isEmpty || socket != nil
            ? [] : ["NOTIFY_SOCKET has no effect: \(PlainText.quoted(socketName)) is not a valid Unix socket address"]
        let isForUs = environment["WATCHDOG_PID"].map { $0 == "\(pid)" } ?? true
        let microseconds = environment["WATCHDOG_USEC"].flatMap { Int64($0) } ?? 0
        watchdogInterval = isForUs && microseconds > 1 ? .microseconds(microseconds / 2) : nil
    }

    package var isPresent: Bool { socket != nil }

    // MARK: Lifecycle notifications

    /// Starts sending watchdog notifications, and extends the startup timeout for as long as startup makes progress.
    ///
    /// - Parameters:
    ///   - eventLoop: An event loop that never waits for a lock.
    ///   - isAlive: Returns whether all components are responsive. It must not block.
    package func follow(on eventLoop: any EventLoop, isAlive: @escaping @Sendable () -> Bool) {
        guard isPresent else { return }
        if let watchdogInterval {
            eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: watchdogInterval) { _ in
                if isAlive() { self.socket?.send("WATCHDOG=1", blocking: false) }
            }
        }
        eventLoop.scheduleRepeatedTask(
            initialDelay: Self.startupExtensionInterval, delay: Self.startupExtensionInterval
        ) { task in
            guard self.state.withLock({ $0.phase == .starting }) else { return task.cancel() }
            if isAlive(), self.makesProgress() {
                self.socket?.send(Self.extending(by: Self.startupExtension), blocking: false)
            }
        }
    }

    /// Returns whether startup has used CPU time since the last check, so that a deadlocked startup times out.
    ///
    /// This is always true once the components are running, because the hang monitor covers them and they may be
    /// waiting for other nodes.
    private func makesProgress() -> Bool {
        let cpuSeconds = ProcessMetrics.usage?.processorSeconds ?? 0
        return state.withLock { state in
            defer { state.cpuSeconds = cpuSeconds }
            return state.isRunning || cpuSeconds > state.cpuSeconds
        }
    }

    private static func extending(by time: Duration) -> String {
        "EXTEND_TIMEOUT_USEC=\(time.wholeMilliseconds * 1_000)"
    }

    /// Records that the components have started and the server is waiting for them to become ready.
    package func running() { state.withLock { $0.isRunning = true } }

    /// Reports that startup is complete and the server is serving.
    package func ready(at listeners: String) {
        let status = ServiceManagerReporter.line(notReady: [], degradations: [], listeners: listeners)
        let hasChanges = state.withLock { state in
            guard state.phase == .starting else { return false }
            state.phase = .ready
            state.listeners = listeners
            state.status = status
            return true
        }
        if hasChanges { send(["READY=1", Self.statusField(status)]) }
    }

    /// The listen addresses, or an empty string until the server is ready.
    package var listeners: String { state.withLock { $0.listeners } }

    /// Reports that a reload has begun. A reload during startup counts as part of startup and is not reported.
    package func reloading() {
        guard transition(from: .ready, to: .reloading) else { return }
        // This is `CLOCK_MONOTONIC`, which the manager uses to match the message to its reload request.
        let now = NIODeadline.now().uptimeNanoseconds / 1_000
        send(["RELOADING=1", "MONOTONIC_USEC=\(now)", Self.statusField("Reloading configuration")])
    }

    package func reloaded() {
        guard transition(from: .reloading, to: .ready) else { return }
        send(["READY=1", Self.statusField(state.withLock { $0.status })])
    }

    /// Reports that shutdown has begun.
    ///
    /// - Parameter time: The longest that shutdown may take.
    package func stopping(within time: Duration) {
        state.withLock { $0.phase = .stopping }
        send(
            [
                "STOPPING=1", Self.extending(by: time + .seconds(5)),
                Self.statusField("Stopping (timeout \(DurationText.format(time)))"),
            ])
    }

    /// Sends a human-readable status if it has changed.
    package func reportStatus(_ status: String) {
        let hasChanges = state.withLock { state in
            guard state.status != status, state.phase == .starting || state.phase == .ready else { return false }
            state.status = status
            return true
        }
        if hasChanges { send([Self.statusField(status)]) }
    }

    private func transition(from old: Phase, to new: Phase) -> Bool {
        state.withLock { state in
            guard state.phase == old else { return false }
            state.phase = new
            return true
        }
    }

    private func send(_ lines: [String]) { socket?.send(lines.joined(separator: "\n"), blocking: true) }

    private static func statusField(_ status: String) -> String {
        "STATUS=" + PlainText.oneLine(String(status.prefix(500)))
    }
}
