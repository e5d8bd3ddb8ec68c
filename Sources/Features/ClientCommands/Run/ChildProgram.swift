import Dispatch
import Glibc
import RegistryClient

/// A running child process. Its ID cannot be reused until `reap()`, so signals never reach another process.
struct ChildProgram: Sendable {
    let pid: pid_t
    /// Whether the process leads its own process group. If not, the processes that it started are found by ancestry.
    let hasOwnGroup: Bool
    /// Without its own group: the process and its descendants. They are remembered, because an orphan loses its parent.
    private var family: Set<ProcessStatus.Identity>

    init(pid: pid_t, hasOwnGroup: Bool) {
        self.pid = pid
        self.hasOwnGroup = hasOwnGroup
        family = ProcessStatus(pid).map { [$0.identity] } ?? []
    }

    func send(_ signal: Int32) { kill(pid, signal) }

    /// Sends a signal to the process and to the processes that it started.
    mutating func sendToAll(_ signal: Int32) {
        guard !hasOwnGroup || kill(-pid, signal) != 0 else { return }
        for member in runningFamily() { kill(member, signal) }
    }

    /// Returns whether the process, or one that it started, is running.
    mutating func isAnyRunning() -> Bool {
        guard hasOwnGroup, kill(-pid, 0) == 0 else { return !runningFamily().isEmpty }
        let members: [ProcessStatus] = ProcessStatus.all().filter { $0.group == pid }
        // /proc may hide the processes of other users.
        return members.isEmpty || members.contains(where: \.isRunning)
    }

    private mutating func runningFamily() -> [pid_t] {
        let processes: [ProcessStatus] = ProcessStatus.all()
        var children: [pid_t: [ProcessStatus]] = Dictionary(grouping: processes, by: \.parent)
        var unvisited: [ProcessStatus] = processes.filter { family.contains($0.identity) }
        family = []
        // A descendant that has left the group, like a daemon, is on its own.
        while let process = unvisited.popLast() {
            if process.isRunning { family.insert(process.identity) }
            unvisited += children.removeValue(forKey: process.identity.pid)?.filter { $0.group == process.group } ?? []
        }
        return family.map(\.pid)
    }

    /// Calls `handler` on another thread when the process has exited, with the status that `reap()` will return.
    ///
    /// Meanwhile it reaps other children, because PID 1 of a container inherits all orphaned processes.
    func onExit(_ handler: @escaping @Sendable (_ wasKilled: Bool, _ status: Int32) -> Void) {
        DispatchQueue.global().async { [pid] in
            // SAFETY: `info` is a live local that the call writes. It fills the SIGCHLD fields of the union.
            var info = unsafe siginfo_t()
            while true {
                guard unsafe waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) == 0 else {
                    if errno == EINTR { continue }
                    break
                }
                let exited = unsafe info._sifields._sigchld.si_pid
                if exited == pid { break }
                waitpid(exited, nil, 0)
            }
            let wasKilled: Bool = unsafe info.si_code != CLD_EXITED
            handler(wasKilled, unsafe info._sifields._sigchld.si_status + (wasKilled ? 128 : 0))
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
