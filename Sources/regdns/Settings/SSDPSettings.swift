import Catalogs

/// The settings of `--catalog-ssdp`.
enum SSDPSettings {
    static let interfaces = Setting(
        "catalog-ssdp", "IFACE|all", .text, list: true,
        help: "Discover devices with SSDP on this network interface. Repeatable.")
    static let urns = Setting(
        "catalog-ssdp-urns", "FILE|rackhd", .path,
        help: "File of URNs to register, in RackHD's registry.json format, or rackhd for the built-in list.")
    /// Stands for the list that RackHD's program has without a file.
    static let ofRackHD = "rackhd"
    static let search = Setting(
        "catalog-ssdp-search", "DURATION", .duration, default: "10m",
        help: "Interval between SSDP searches; 0s disables searching.")

    static let all = [interfaces.spec, urns.spec, search.spec]
}

/// Where devices are heard, and which.
struct SSDPChoice: Sendable {
    /// In falling rank: where a device has several addresses, that of the first one counts. Nil: all but loopback, as
    /// they come.
    let interfaces: [String]?
    /// The file with the URNs; nil: none.
    let urns: String?
    /// Between two searches; nil: it never searches.
    let search: Duration?

    /// A network of many devices needs seconds for its answers.
    private static let searchMin = 10
    /// Each has sockets of its own.
    static let interfacesMax = 64

    /// Nil when no interface is named.
    init?(_ values: SettingValues) throws(UserError) {
        var names: [String] = []
        for name in values.list(SSDPSettings.interfaces) where !["off", "false"].contains(name) {
            guard ValueForm.interface.read(name) != nil else {
                throw UserError(
                    what: values.place(SSDPSettings.interfaces.spec.name),
                    why: "\(PlainText.quoted(name)) is not a valid interface name", remedy: "use a name such as eth0")
            }
            if !names.contains(name) { names.append(name) }
        }
        guard !names.isEmpty else { return nil }
        guard names.count <= Self.interfacesMax else {
            throw UserError(
                what: values.place(SSDPSettings.interfaces.spec.name), why: "lists \(names.count) interfaces",
                remedy: "use at most \(Self.interfacesMax)")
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
        search = pause == .zero ? nil : max(pause, .seconds(Self.searchMin))
    }

    /// Settings that say nothing to this server.
    static func warnings(_ values: SettingValues) -> [String] {
        let names = values.list(SSDPSettings.interfaces)
        guard names.allSatisfy({ ["off", "false"].contains($0) }) else { return [] }
        return [SSDPSettings.urns.spec, SSDPSettings.search.spec].filter { spec in
            guard let entry = values.entry(spec.name) else { return false }
            return entry.origin != .byDefault && ![spec.defaultText, "off", "false"].contains(entry.text)
        }.map { "\(values.place($0.name)) has no effect: --catalog-ssdp is not set" }
    }
}
