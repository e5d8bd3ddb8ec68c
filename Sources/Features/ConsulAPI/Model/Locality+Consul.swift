import Basics
import HTTPServer
import JSON
import RegistryStore

/// Consul's form of a locality, an object with `Region` and `Zone`.
extension Locality {
    /// Reads the `Locality` field of a service or node. Returns nil if it is absent or empty.
    static func read(from body: JSONMembers, status: HTTPStatus) throws(APIError) -> Locality? {
        // A zero value of any type is accepted, as for a field that regdns does not know.
        guard body.any("Locality")?.isZero == false, let fields = try body.object("Locality") else { return nil }
        try BodyFields.locality.validate(fields)
        let region: String = try fields.string("Region") ?? ""
        let zone: String = try fields.string("Zone") ?? ""
        guard !region.isEmpty || !zone.isEmpty else { return nil }
        guard let locality = Locality(region: region, zone: zone) else {
            throw APIError(
                status, "Invalid Locality",
                detail: "\(body.location(of: "Locality")): \(PlainText.quoted(region)) and \(PlainText.quoted(zone)), "
                    + "expected \(expectedName)")
        }
        return locality
    }

    var consulJSON: JSONValue { ["Region": .string(region), "Zone": .string(zone)] }
}

extension ServiceRecord {
    /// `meta` without the key that stores the locality.
    var shownMeta: [(name: String, text: String)] {
        locality == nil ? meta : meta.filter { $0.name != InstanceAttributes.localityKey }
    }

    /// Shows a member's locality as that of a service that has the member's address, and states no zone.
    mutating func inheritLocality(ofMember node: NodeRecord) {
        guard locality == nil, effectiveAddress == node.address, !hasZoneInMeta else { return }
        locality = node.locality
    }

    private var hasZoneInMeta: Bool { meta.contains { $0.name == "zone" && Locality($0.text) != nil } }

    /// Stores the locality of a registration in `meta`. A service that states none gets that of its node.
    mutating func readLocality(_ body: JSONMembers, status: HTTPStatus, on node: NodeRecord) throws(APIError) {
        let key: String = InstanceAttributes.localityKey
        var mark: String? = try Locality.read(from: body, status: status)?.description
        if mark == nil, let inherited = node.locality, !meta.contains(where: { $0.name == key }) {
            // A region without a zone completes the one in the metadata.
            mark = (hasZoneInMeta ? Locality(region: inherited.region, zone: "") : inherited)?.description
        }
        if let mark { meta = [(key, mark)] + meta.filter { $0.name != key } }
    }
}
