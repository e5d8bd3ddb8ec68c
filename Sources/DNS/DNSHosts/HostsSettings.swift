package import Settings

/// The settings of hosts files.
package enum HostsSettings {
    static let files = Setting(
        "hosts", "FILE", .path, list: true, reloadable: true,
        help: "Serve the names in a file in /etc/hosts format, such as a blocklist. Changes are loaded automatically.")
    static let ttl = Setting(
        "hosts-ttl", "SECONDS", .seconds, default: "60", reloadable: true,
        help: "TTL of the records from hosts files.")

    package static let all = [files.spec, ttl.spec]
}
