import FoundationEssentials

/// Reads the memory limit of the process's control group (cgroups(7)), for cgroup v1 and v2.
package enum Cgroup {
    /// The limit in bytes when it was first read, or nil if there is none.
    package static let memoryLimit = memoryLimit { try? String(contentsOfFile: $0, encoding: .utf8) }

    /// cgroup v1 reports a number close to `Int64.max` if there is no limit.
    private static let unlimited = 1 << 62

    /// Returns the lowest limit of the cgroup and its ancestors. `memory.high` counts as a limit, because the kernel
    /// throttles a process that exceeds it.
    ///
    /// - Parameter read: Returns the contents of a file, or nil if it cannot be read.
    package static func memoryLimit(read: (String) -> String?) -> Int? {
        let mounts = (read("/proc/self/mountinfo") ?? "").split(separator: "\n").compactMap(Mount.init)
        var limits: [Int] = []
        for line in (read("/proc/self/cgroup") ?? "").split(separator: "\n") {
            // The fields are the hierarchy's ID, its controllers and the path. Only cgroup v2 lists no controllers.
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3, fields[1].isEmpty || fields[1].split(separator: ",").contains("memory") else {
                continue
            }
            let isV2 = fields[1].isEmpty
            for directory in mounts.filter({ $0.isV2 == isV2 }).flatMap({ $0.directories(of: fields[2]) }) {
                limits += Self.limits(in: directory, isV2: isV2, read: read)
            }
        }
        return limits.filter { (1..<unlimited).contains($0) }.min()
    }

    private static func limits(in directory: String, isV2: Bool, read: (String) -> String?) -> [Int] {
        func words(_ file: String) -> [Substring] { read("\(directory)/\(file)")?.split { $0.isWhitespace } ?? [] }
        if isV2 { return (words("memory.max") + words("memory.high")).compactMap { Int($0) } }
        // The hierarchical limit includes the ancestors that a container cannot see.
        let inherited = words("memory.stat").drop { $0 != "hierarchical_memory_limit" }.dropFirst().prefix(1)
        return (words("memory.limit_in_bytes") + inherited).compactMap { Int($0) }
    }

    /// A mount of cgroup v2, or of the memory controller of cgroup v1.
    private struct Mount {
        let isV2: Bool
        /// The path of the cgroup that is mounted. In a container without a cgroup namespace, it is the container's.
        let root: [Substring]
        let point: String

        /// Parses a line of `/proc/self/mountinfo` (proc_pid_mountinfo(5)). Returns nil for other file systems.
        init?(_ line: Substring) {
            let fields = line.split(separator: " ")
            let tail = Array(fields.dropFirst(6).drop { $0 != "-" }.dropFirst())
            guard tail.count >= 3 else { return nil }
            isV2 = tail[0] == "cgroup2"
            guard isV2 || tail[0] == "cgroup" && tail[2].split(separator: ",").contains("memory") else { return nil }
            root = Self.unescaped(fields[3]).split(separator: "/")
            point = Self.unescaped(fields[4])
        }

        /// Returns the directories of the cgroup at `path` and of its ancestors, as far as this mount shows them.
        func directories(of path: Substring) -> [String] {
            let names = path.split(separator: "/")
            guard names.starts(with: root), !names.contains("..") else { return [] }
            return (root.count...names.count).map { point + names[root.count..<$0].map { "/\($0)" }.joined() }
        }

        private static func unescaped(_ field: Substring) -> String {
            String(field.replacing("\\040", with: " ").replacing("\\134", with: "\\"))
        }
    }
}
