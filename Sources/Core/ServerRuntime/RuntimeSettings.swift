package import Settings

/// The settings that apply to the server as a whole.
package enum RuntimeSettings {
    package static let node = Setting(
        "node", "NAME", .text, note: "host name",
        help: "Name of this node. Must be unique in a cluster.")
    package static let logLevel = Setting(
        "log-level", "LEVEL", .logLevel, default: "info", reloadable: true, variables: [DropInVariable("A8_LOG_LEVEL")],
        help: "Minimum level to log: trace, debug, info, notice, warning, error or critical.")
    package static let logFormat = Setting(
        "log-format", "text|json|logstash", .logFormat, default: "text",
        reloadable: true, variables: [DropInVariable("A8_LOG_FORMAT")],
        help: "Format of the log, which goes to standard error."
    )
    package static let lameDuck = Setting(
        "lame-duck", "DURATION", .duration, default: "0s",
        reloadable: true,
        help: "How long to continue serving after SIGTERM while reporting not ready.")
    package static let memoryLimit = Setting(
        "memory-limit", "SIZE", .memoryLimit, note: "90% of the cgroup's limit", canBeOff: true,
        help: "Memory for the registry, caches and buffers together, such as 256MiB (at least 64MiB), or off. "
            + "Without a cgroup limit, the default is off.")
    package static let insecure = Setting(
        "insecure", "BOOL", .boolean, default: "false",
        help: "Allow unauthenticated HTTP on non-loopback addresses, and unencrypted gossip on public addresses.")
}
