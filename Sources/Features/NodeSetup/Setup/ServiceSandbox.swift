import Files
import Settings

/// The parts of the file system that the package's systemd unit hides from the server, or makes read-only.
enum ServiceSandbox {
    private static let hidden: [String] = ["/tmp/", "/var/tmp/", "/home/", "/root/", "/run/user/"]
    private static let writable: [String] = ["/var/lib/regdns/", "/var/log/regdns/"]

    /// Whether the operator has changed the unit, perhaps to open more paths.
    static var isCustomized: Bool {
        ["regdns.service", "regdns.service.d"].contains { FileStatus("/etc/systemd/system/" + $0) != nil }
    }

    /// Throws if a setting names a path that the server could not use.
    static func check(_ settings: [String: String], table: SettingTable) throws(UserError) {
        for spec in table.all {
            let values: [String] = settings[spec.name].map(spec.values(in:)) ?? []
            for path in values.compactMap({ SettingPath($0, of: spec)?.path }) {
                let isHidden: Bool = hidden.contains(where: (path + "/").hasPrefix)
                guard isHidden || spec.createsPath && !writable.contains(where: (path + "/").hasPrefix) else {
                    continue
                }
                throw UserError(
                    what: "--\(spec.name) \(path)",
                    why: isHidden ? "is hidden from the regdns service" : "is read-only for the regdns service",
                    remedy: spec.createsPath
                        ? "use a path in /var/lib/regdns, or first add ReadWritePaths= with 'systemctl edit regdns'"
                        : "move it to /etc/regdns")
            }
        }
    }
}
