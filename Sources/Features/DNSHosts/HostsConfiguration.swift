package import Settings

/// The values of `HostsSettings`.
package struct HostsConfiguration: Sendable {
    struct File: Hashable {
        let path: String
        let role: HostsFile.Role
    }

    /// The distinct files, in the configured order.
    let files: [File]
    /// What a plain name in a list matches.
    let plainNames: RuleKind.Scope
    /// The TTL of all records, in seconds.
    let ttl: UInt32

    package init(_ values: SettingValues) {
        var files = values.list(HostsSettings.files).map { File(path: $0, role: .hosts) }
        files += values.list(HostsSettings.blocklists).map { File(path: $0, role: .blocklist) }
        files += values.list(HostsSettings.allowlists).map { File(path: $0, role: .allowlist) }
        var seen: Set<File> = []
        self.files = files.filter { seen.insert($0).inserted }
        plainNames = values.value(HostsSettings.plainNames) == "exact" ? .name : .nameAndSubdomains
        ttl = UInt32(values.value(HostsSettings.ttl) ?? 60)
    }

    package func warnings(isForwardingOff: Bool) -> [String] {
        guard isForwardingOff, files.contains(where: { $0.role == .blocklist }) else { return [] }
        return ["--blocklist has no effect with --forward off, because it applies only to forwarded names"]
    }

    /// Reads the files as the server does, and returns warnings about invalid entries for `check-config`. Unlike at
    /// startup, a file that is unreadable or has only invalid entries is an error.
    package func checkFiles() throws(UserError) -> [String] {
        var warnings: [String] = []
        for file in files {
            warnings += try HostsFile(reading: file.path, as: file.role, plainNames: plainNames).skipped.warnings
        }
        return warnings
    }
}
