/// Finds the listed URNs that an announced URN satisfies.
///
/// A UPnP device announces only the highest version of each type, and must support all lower ones (UPnP Device
/// Architecture 1.1, section 1.2.2). This applies to `urn:DOMAIN:device:TYPE:VERSION` and its `service` form, with an
/// integer version. Any other URN satisfies only itself.
struct SSDPVersionIndex: Sendable {
    /// The listed URNs and their versions, by type.
    private let listed: [Substring: [(version: UInt, urn: String)]]

    init(_ urns: some Sequence<String> = []) {
        listed = Dictionary(grouping: urns) { Self.split($0).type }.mapValues { urns in
            urns.map { (Self.split($0).version, $0) }
        }
    }

    /// Returns the listed URNs of the same type as `announced` whose version is the same or lower.
    func listedURNs(satisfiedBy announced: String) -> [String] {
        let (type, version) = Self.split(announced)
        return listed[type]?.filter { $0.version <= version }.map(\.urn) ?? []
    }

    /// Splits off a URN's version. A URN without one is its own type, with version 0.
    static func split(_ urn: String) -> (type: Substring, version: UInt) {
        let parts = urn.split(separator: ":", maxSplits: 4, omittingEmptySubsequences: false)
        guard parts.count == 5, parts[0] == "urn", parts[2] == "device" || parts[2] == "service",
            let version = UInt(parts[4]), String(version) == parts[4]
        else { return (urn[...], 0) }
        return (urn[..<parts[4].startIndex], version)
    }
}
