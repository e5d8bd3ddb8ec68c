package import DNSWire
package import Settings

/// The settings of health checks.
package enum HealthSettings {
    package static let targets = Setting(
        "check-targets", "CIDR", .network, note: "only the instance's address", list: true,
        help: "Networks that health checks may probe in addition to the instance's own address. Use the same value on "
            + "all nodes.")
    package static let concurrency = Setting(
        "check-concurrency", "N", .integer(1...65_536), note: "up to 4096",
        help: "Maximum number of concurrent health check probes. Each uses a socket, so regdns uses at most an "
            + "eighth of the open file limit.")

    package static let all = [targets.spec, concurrency.spec]
}
