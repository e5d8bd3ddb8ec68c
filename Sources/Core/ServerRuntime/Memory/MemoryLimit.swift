package import Settings

/// The effective value of `--memory-limit`.
package struct MemoryLimit: Equatable, Sendable {
    /// The limit in bytes, or nil for none.
    package let bytes: Int?
    /// The limit and where it comes from, for `regdns check-config` and `regdns status`.
    package let text: String
    /// Set if the limit is too high for the cgroup.
    package let warning: String?

    /// The default's part of the cgroup's limit. The rest is for the socket buffers, page tables and unwritten file
    /// pages that the kernel charges to the cgroup.
    private static let cgroupPercent = 90

    /// - Parameter cgroupLimit: The memory limit of the process's cgroup in bytes, or nil if it has none.
    package init(_ values: SettingValues, cgroupLimit: Int? = Cgroup.memoryLimit) throws(UserError) {
        let minimum = ByteSize.format(MemoryPlan.minLimit)
        switch (values.value(RuntimeSettings.memoryLimit), cgroupLimit) {
        case (.off?, _), (nil, nil):
            (bytes, text, warning) = (nil, "off", nil)
        case (.bytes(let size)?, _):
            guard size >= MemoryPlan.minLimit else {
                throw UserError(
                    what: values.location(of: RuntimeSettings.memoryLimit.spec.name),
                    why: "\(size) bytes is too little to run a server", remedy: "use at least \(minimum), or off")
            }
            (bytes, text) = (size, ByteSize.format(size))
            warning = cgroupLimit.flatMap { size > $0 ? Self.exceeds(size, $0, remedy: "lower --memory-limit") : nil }
        case (nil, let cgroup?):
            // A small cgroup is not an error, because a server with little data runs in less than the minimum.
            let size = max(cgroup / 100 * Self.cgroupPercent, MemoryPlan.minLimit)
            let origin = size > MemoryPlan.minLimit ? "\(Self.cgroupPercent)% of" : "the minimum, for"
            (bytes, text) = (size, "\(ByteSize.format(size)) (\(origin) the cgroup's \(ByteSize.format(cgroup)))")
            warning = size > cgroup ? Self.exceeds(size, cgroup, remedy: "give the cgroup at least \(minimum)") : nil
        }
    }

    private static func exceeds(_ size: Int, _ cgroup: Int, remedy: String) -> String {
        "the memory limit of \(ByteSize.format(size)) is above the cgroup's limit of \(ByteSize.format(cgroup)), "
            + "so the kernel may kill a full server; \(remedy)"
    }

    /// A value of the setting.
    package enum Value: Sendable {
        case off
        case bytes(Int)
    }
}

extension ValueParser where Value == MemoryLimit.Value {
    static let memoryLimit = ValueParser(noun: "a size", example: "a size such as 256MiB or 2GiB, or off") {
        $0 == "off" ? .off : ByteSize.parse($0).map(MemoryLimit.Value.bytes)
    }
}
