import Basics
import Discovery
package import Settings

/// The settings of `--catalog-ssdp`.
package enum SSDPSettings: SettingSection {
    package static let title = "SSDP source"

    package static let interfaces = Setting(
        "catalog-ssdp", "IFACE|all", .text, list: true,
        canBeOff: true, help: "Discover devices with SSDP on this network interface.")
    package static let urns = Setting(
        "catalog-ssdp-urns", "FILE|rackhd", .path,
        help: "File of URNs to register, in RackHD's registry.json format, or rackhd for the built-in list.")
    /// The value of `--catalog-ssdp-urns` that selects RackHD's built-in list.
    package static let rackHD = "rackhd"
    package static let search = Setting(
        "catalog-ssdp-search", "DURATION", .duration, default: "10m",
        help: "Interval between SSDP searches, at least 10 seconds; 0s disables searching.")

    package static let settings = [interfaces.spec, urns.spec, search.spec]
}

/// The validated settings of the SSDP source: where to listen, and which devices to register.
package struct SSDPConfiguration: Sendable {
    /// The interfaces in order of preference: a device seen on several is registered with its address on the first. Nil
    /// means all except loopback, as they appear.
    package let interfaces: [String]?
    /// The path of the URN list, if there is one.
    package let urns: String?
    /// The interval between searches, or nil to never search.
    package let search: Duration?

    /// The shortest search interval in seconds. On a large network, the responses take several seconds.
    private static let minSearchSeconds = 10
    /// The maximum number of interfaces. Each needs its own sockets.
    static let maxInterfaces = 64

    /// Returns nil if no interface is configured.
    package init?(_ values: SettingValues) throws(UserError) {
        var names: [String] = []
        for name in values.list(SSDPSettings.interfaces) where !["off", "false"].contains(name) {
            guard ValueParser.interface.read(name) != nil else {
                throw UserError(
                    what: values.location(of: SSDPSettings.interfaces.spec.name),
                    why: "\(PlainText.quoted(name)) is not a valid interface name", remedy: "use a name such as eth0")
            }
            if !names.contains(name) { names.append(name) }
        }
        guard !names.isEmpty else { return nil }
        guard names.count <= Self.maxInterfaces else {
            throw UserError(
                what: values.location(of: SSDPSettings.interfaces.spec.name), why: "lists \(names.count) interfaces",
                remedy: "use at most \(Self.maxInterfaces)")
        }
        guard !names.contains("all") || names.count == 1 else {
            throw UserError(
                what: values.location(of: SSDPSettings.interfaces.spec.name),
                why: "'all' cannot be combined with interface names",
                remedy: "use either 'all' or a list of interfaces")
        }
        interfaces = names == ["all"] ? nil : names
        urns = SourceSettings.text(SSDPSettings.urns, values)
        let interval = values.value(SSDPSettings.search) ?? .seconds(600)
        search = interval == .zero ? nil : max(interval, .seconds(Self.minSearchSeconds))
    }
}
