package import Settings

/// The values of `HostsSettings`.
package struct HostsConfiguration: Sendable {
    /// The distinct paths, in the configured order.
    let paths: [String]
    /// The TTL of all records, in seconds.
    let ttl: UInt32

    package init(_ values: SettingValues) {
        var seen: Set<String> = []
        paths = values.list(HostsSettings.files).filter { seen.insert($0).inserted }
        ttl = UInt32(values.value(HostsSettings.ttl) ?? 60)
    }

    /// Reads the files as the server does, and returns warnings about invalid entries for `check-config`. Unlike at
    /// startup, an unreadable file is an error.
    package func checkFiles() throws(UserError) -> [String] {
        var warnings: [String] = []
        for path in paths { warnings += try HostsFile(reading: path).warnings }
        return warnings
    }
}
