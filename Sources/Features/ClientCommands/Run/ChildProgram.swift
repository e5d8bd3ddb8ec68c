import Dispatch
import Glibc

/// A running child process. Its ID cannot be reused until `reap()`, so signals never reach another process.
struct ChildProgram: Sendable {
    let pid: pid_t
    /// Whether the process leads its own process group.
    let hasOwnGroup: Bool

    func send(_ signal: Int32) { kill(pid, signal) }

    /// Sends a signal to the process and, if it has its own group, to the processes that it started.
    func sendToGroup(_ signal: Int32) {
        if !hasOwnGroup || kill(-pid, signal) != 0 { send(signal) }
    }

    /// Whether the process or a member of its own group exists.
    var exists: Bool { hasOwnGroup && kill(-pid, 0) == 0 || kill(pid, 0) == 0 }

    /// After `reap()`, returns whether its own group still has processes, which keep its ID from being reused.
    func hasSurvivors() -> Bool {
        guard hasOwnGroup else { return false }
        // As PID 1 of a container, this process inherits them.
        while waitpid(-pid, nil, WNOHANG) > 0 {}
        return kill(-pid, 0) == 0
    }

    /// Calls `handler` on another thread when the process has exited.
    ///
    /// Meanwhile it reaps other children, because PID 1 of a container inherits all orphaned processes.
    func onExit(_ handler: @escaping @Sendable () -> Void) {
        DispatchQueue.global().async {
            while true {
                // SAFETY: `info` is a live local that the call writes. It fills the SIGCHLD fields of the union.
                var info = unsafe siginfo_t()
                guard unsafe waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) == 0 else {
                    if errno == EINTR { continue }
                    break
                }
                let exited = unsafe info._sifields._sigchld.si_pid
                if exited == pid { break }
                waitpid(exited, nil, 0)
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
