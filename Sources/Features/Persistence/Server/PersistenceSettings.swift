package import Settings

/// The settings of the data directory.
package enum PersistenceSettings {
    package static let dataDirectory = Setting(
        "data-dir", "DIR", .path, note: "memory only",
        createsPath: true, help: "Directory in which to persist the registry and its history across restarts.")
    package static let sync = Setting(
        "sync", "always|interval", .oneOf("always", "interval"), default: "interval",
        help: "When to fsync: before each response (always), or once a second (interval).")

    package static let all = [dataDirectory.spec, sync.spec]
}
