import Basics
import FoundationEssentials
import Glibc

/// The names under which managed registrations hold their instances: `MACHINE-PID-RANDOM`.
///
/// The server drops a killed holder only after a lease. The process ID lets a successor on the same machine do so
/// earlier, so that the instance does not outlive both.
enum HolderName {
    /// Identifies this boot and PID namespace. It is random if /proc cannot be read.
    private static let machine: String = {
        guard let boot = try? String(contentsOfFile: "/proc/sys/kernel/random/boot_id", encoding: .utf8), !boot.isEmpty,
            let namespace = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/pid")
        else { return random() }
        return String(FNV1a((boot + namespace).utf8).value, radix: 36)
    }()

    private static func random() -> String { String(UInt64.random(in: .min ... .max), radix: 36) }

    static func make() -> String { "\(machine)-\(getpid())-\(random())" }

    /// Whether the holder was a process on this machine that no longer runs.
    static func hasExited(_ name: String) -> Bool {
        let parts: [Substring] = name.split(separator: "-")
        guard parts.count == 3, parts[0] == machine, let pid = pid_t(parts[1]), pid > 0 else { return false }
        // `kill` finds the processes of other users, which /proc may hide. Only /proc shows that one is a zombie.
        return kill(pid, 0) != 0 && errno == ESRCH || ProcessStatus(pid)?.isRunning == false
    }
}
