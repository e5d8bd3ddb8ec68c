import Dispatch
import FoundationEssentials
import Glibc

/// A running child process that leads its own process group. Its ID cannot be reused until `reap()`, so signals never
/// reach another process.
struct ChildProgram: Sendable {
    let pid: pid_t

    func send(_ signal: Int32) { kill(pid, signal) }

    /// Sends a signal to the process and to the processes that it started.
    func sendToGroup(_ signal: Int32) {
        if kill(-pid, signal) != 0 { send(signal) }
    }

    /// Whether the process or a member of its group is running.
    var isRunning: Bool { hasRunningMember || Self.status(of: "\(pid)")?.isRunning == true }

    /// After `reap()`, returns whether its group still has running processes, which keep its ID from being reused.
    func hasSurvivors() -> Bool {
        // As PID 1 of a container, this process inherits them.
        while waitpid(-pid, nil, WNOHANG) > 0 {}
        return hasRunningMember
    }

    /// Zombies do not count, because a container's PID 1 may never reap them.
    private var hasRunningMember: Bool {
        guard kill(-pid, 0) == 0 else { return false }
        var hasZombies: Bool = false
        for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? [] where pid_t(name) != nil {
            guard let process = Self.status(of: name), process.group == pid else { continue }
            if process.isRunning { return true }
            hasZombies = true
        }
        // Otherwise /proc hides the members.
        return !hasZombies
    }

    /// Reads `/proc/PID/stat` (proc(5)).
    private static func status(of pid: String) -> (group: pid_t?, isRunning: Bool)? {
        guard let text = FileManager.default.contents(atPath: "/proc/\(pid)/stat"),
            let nameEnd = text.lastIndex(of: UInt8(ascii: ")"))
        else { return nil }
        let fields: [Substring] = String(decoding: text[nameEnd...].dropFirst(), as: UTF8.self).split(separator: " ")
        guard fields.count > 17 else { return nil }
        // A process whose first thread has exited is shown as a zombie while the others run.
        return (pid_t(fields[2]), fields[0] != "Z" || fields[17] != "1")
    }

    /// Calls `handler` on another thread when the process has exited.
    ///
    /// Meanwhile it relays job control, and reaps other children, because PID 1 of a container inherits all orphaned
    /// processes.
    func onExit(_ handler: @escaping @Sendable () -> Void) {
        DispatchQueue.global().async {
            while true {
                // SAFETY: `info` is a live local that the call writes. It fills the SIGCHLD fields of the union.
                var info = unsafe siginfo_t()
                guard unsafe waitid(P_ALL, 0, &info, WEXITED | WSTOPPED | WNOWAIT) == 0 else {
                    if errno == EINTR { continue }
                    break
                }
                let (child, signal) = unsafe (info._sifields._sigchld.si_pid, info._sifields._sigchld.si_status)
                if unsafe info.si_code == CLD_STOPPED {
                    unsafe waitid(P_PID, id_t(child), &info, WSTOPPED | WNOHANG)
                    if child == pid { ProgramTerminal.relayStop(of: self, by: signal) }
                } else if child == pid {
                    break
                } else {
                    waitpid(child, nil, 0)
                }
            }
            handler()
        }
    }

    /// Releases the exited process and returns its exit status, or 128 plus the number of the signal that killed it.
    func reap() -> Int32 {
        var status: Int32 = 0
        // SAFETY: `status` is a live local that the call writes; it keeps no pointer.
        while unsafe waitpid(pid, &status, 0) == -1, errno == EINTR {}
        let signal = status & 0x7f
        return signal == 0 ? (status >> 8) & 0xff : 128 + signal
    }
}
