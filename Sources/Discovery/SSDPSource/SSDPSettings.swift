import Catalogs

/// The settings of `--catalog-ssdp`.
enum SSDPSettings {
    static let interfaces = Setting(
        "catalog-ssdp", "IFACE|all", .text, list: true,
        canBeOff: true, help: "Discover devices with SSDP on this network interface. Repeatable.")
    static let urns = Setting(
        "catalog-ssdp-urns", "FILE|rackhd", .path,
        help: "File of URNs to register, in RackHD's registry.json format, or rackhd for the built-in list.")
    /// The value of `--catalog-ssdp-urns` that selects RackHD's built-in list.
    static let ofRackHD = "rackhd"
    static let search = Setting(
        "catalog-ssdp-search", "DURATION", .duration, default: "10m",
        help: "Interval between SSDP searches; 0s disables searching.")

    static let all = [interfaces.spec, urns.spec, search.spec]
}

/// The validated settings of the SSDP source: where to listen, and which devices to register.
struct SSDPConfiguration: Sendable {
    /// The interfaces in order of preference: a device seen on several is registered with its address on the first. Nil
    /// means all except loopback, as they appear.
    let interfaces: [String]?
    /// The path of the URN list, if there is one.
    let urns: String?
    /// The interval between searches, or nil to never search.
    let search: Duration?

    /// The shortest search interval in seconds. On a large network, the responses take several seconds.
    private static let minSearchSeconds = 10
    /// The maximum number of interfaces. Each needs its own sockets.
    static let maxInterfaces = 64

    /// Returns nil if no interface is configured.
    init?(_ values: SettingValues) throws(UserError) {
        var names: [String] = []
        for name in values.list(SSDPSettings.interfaces) where !["off", "false"].contains(name) {
            guard ValueParser.interface.read(name) != nil else {
                throw UserError(
                    what: values.place(SSDPSettings.interfaces.spec.name),
                    why: "\(PlainText.quoted(name)) is not a valid interface name", remedy: "use a name such as eth0")
            }
            if !names.contains(name) { names.append(name) }
        }
        guard !names.isEmpty else { return nil }
        guard names.count <= Self.maxInterfaces else {
            throw UserError(
                what: values.place(SSDPSettings.interfaces.spec.name), why: "lists \(names.count) interfaces",
                remedy: "use at most \(Self.maxInterfaces)")
        }
        guard !names.contains("all") || names.count == 1 else {
            throw UserError(
                what: values.place(SSDPSettings.interfaces.spec.name),
                why: "'all' cannot be combined with interface names",
                remedy: "use either 'all' or a list of interfaces")
        }
        interfaces = names == ["all"] ? nil : names
        urns = CatalogSettings.text(SSDPSettings.urns, values)
        let pause = values.value(SSDPSettings.search) ?? .seconds(600)
        search = pause == .zero ? nil : max(pause, .seconds(Self.minSearchSeconds))
    }

    /// Returns warnings about SSDP settings that have no effect.
    static func warnings(_ values: SettingValues) -> [String] {
        let names = values.list(SSDPSettings.interfaces)
        guard names.allSatisfy({ ["off", "false"].contains($0) }) else { return [] }
        return [SSDPSettings.urns.spec, SSDPSettings.search.spec].filter { spec in
            guard let entry = values.entry(spec.name) else { return false }
            return entry.origin != .byDefault && ![spec.defaultText, "off", "false"].contains(entry.text)
        }.map { "\(values.place($0.name)) has no effect: --catalog-ssdp is not set" }
    }
}
