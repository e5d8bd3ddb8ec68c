import FoundationEssentials
package import Glibc

/// What `/proc/PID/stat` says about a process (proc(5)).
package struct ProcessStatus {
    /// Differs from that of a later process with the same ID.
    package struct Identity: Hashable, Sendable {
        package let pid: pid_t
        let startTime: UInt64
    }

    package let identity: Identity
    package let parent: pid_t
    package let group: pid_t
    /// False for a zombie, which a container's PID 1 may never reap.
    package let isRunning: Bool

    /// Returns the processes that this one can see.
    package static func all() -> [ProcessStatus] {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return names.compactMap { pid_t($0).flatMap(ProcessStatus.init) }
    }

    package init?(_ pid: pid_t) {
        guard let text = FileManager.default.contents(atPath: "/proc/\(pid)/stat"),
            let nameEnd = text.lastIndex(of: UInt8(ascii: ")"))
        else { return nil }
        let fields: [Substring] = String(decoding: text[nameEnd...].dropFirst(), as: UTF8.self).split(separator: " ")
        guard fields.count > 19, let parent = pid_t(fields[1]), let group = pid_t(fields[2]),
            let startTime = UInt64(fields[19])
        else { return nil }
        identity = Identity(pid: pid, startTime: startTime)
        self.parent = parent
        self.group = group
        // A process whose first thread has exited is shown as a zombie while the others run.
        isRunning = fields[0] != "Z" || fields[17] != "1"
    }
}
