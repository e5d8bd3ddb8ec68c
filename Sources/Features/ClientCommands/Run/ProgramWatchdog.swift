import Basics
import Glibc
import ServerRuntime
import Settings

/// A second regdns process that stops the program if `regdns run` dies, even by SIGKILL.
///
/// It reads a pipe that only `run` can write, so the end of its input means that `run` is gone. `PR_SET_PDEATHSIG`
/// would miss the children of a wrapper script and programs that change their user, and has no stop timeout.
package struct ProgramWatchdog: Sendable {
    /// The watchdog's `argv[0]`. It does not contain "regdns", so that killing `run` by name spares it.
    static let processName: String = "run-watchdog"

    let pid: pid_t
    /// The write end of the pipe.
    let pipe: Int32

    /// Returns the line that tells the watchdog what to stop.
    static func message(_ program: ChildProgram, stopSignal: Int32, stopTimeout: Duration) -> String {
        "\(program.pid) \(program.hasOwnGroup) \(stopSignal) \(DurationText.format(stopTimeout))\n"
    }

    /// Ends the watchdog. No other thread may be reaping children.
    func dismiss() {
        // If it has been reaped already, its process ID may belong to another process.
        if waitpid(pid, nil, WNOHANG) == 0 {
            kill(pid, SIGKILL)
            while waitpid(pid, nil, 0) == -1, errno == EINTR {}
        }
        close(pipe)
    }

    /// If this process was started as a watchdog, acts as one and exits.
    package static func runIfRequested(by arguments: [String]) {
        guard arguments == [processName] else { return }
        let words: [String] = (readLine() ?? "").split(separator: " ").map(String.init)
        guard words.count == 4, let pid = pid_t(words[0]), pid > 1, let hasOwnGroup = Bool(words[1]),
            let stopSignal = Int32(words[2]), let stopTimeout = DurationText.parse(words[3])
        else { exit(0) }
        var program = ChildProgram(pid: pid, hasOwnGroup: hasOwnGroup)
        while readLine() != nil {}
        for signal in [stopSignal, SIGCONT] { program.sendToAll(signal) }
        let deadline: ContinuousClock.Instant = .now + stopTimeout
        while program.isAnyRunning(), .now < deadline { usleep(50_000) }
        if program.isAnyRunning() { program.sendToAll(SIGKILL) }
        // This comes last, because a full pipe would block it.
        let notice = UserError(
            what: "run", why: "was killed, so its program was stopped",
            remedy: "the instance is removed when its lease expires")
        StandardStreams.printError(notice.description)
        exit(0)
    }
}
