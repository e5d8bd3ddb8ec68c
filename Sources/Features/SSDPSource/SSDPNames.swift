import Basics
import Discovery
import JSON
import RegistryStore

/// The URNs to register and their tags: `ssdp.tags` in RackHD's `registry.json`.
struct SSDPNames: Hashable, Sendable {
    /// An invalid URN list. The reason is printed after the list's name.
    struct ParseError: Error, Hashable, Sendable {
        let reason: String
    }

    /// The tag of each URN.
    private(set) var tags: [String: String] = [:]

    /// The maximum number of URNs in a list. `maxTagLength` is the maximum length of a tag in bytes.
    static let maxCount = 1_000
    private static let maxTagLength = 64

    init() {}

    /// The defaults that RackHD's `registry` uses without a file.
    static let rackHD: SSDPNames = {
        var names = SSDPNames()
        let upnp = "urn:schemas-upnp-org:"
        for urn in ["service:agent:0.1", "service:lldp:0.1", "service:catalog-compute:0.1"] {
            names.tags[upnp + urn] = "Inservice"
        }
        names.tags["urn:skunkworxs:inservice:agent:0"] = "Inservice-agent"
        for urn in ["service:api:1.1", "service:api:2.0", "device:on-http:1"] { names.tags[upnp + urn] = "RackHD" }
        names.tags["urn:dmtf-org:service:redfish-rest:1.0"] = "RackHD"
        return names
    }()

    /// Parses `{"ssdp": {"tags": {"RackHD": ["urn:…", …]}}}`. Other fields are ignored.
    init(parsing json: [UInt8]) throws(ParseError) {
        let value: JSONValue
        do throws(JSONError) {
            value = try JSONValue.parse(json)
        } catch {
            var location = TextLocation(json)
            location.move(to: error.offset)
            throw ParseError(reason: "is not valid JSON (at \(location.text): expected \(error.expected))")
        }
        guard case .object(let tags)? = value.member("ssdp")?.member("tags") else {
            throw ParseError(reason: #"is missing "ssdp": {"tags": {…}}"#)
        }
        if String(validating: json, as: UTF8.self) == nil, JSONValue.object(tags).hasReplacementCharacter {
            throw ParseError(reason: "has a tag or URN that is not valid UTF-8")
        }
        for (tag, urns) in tags {
            guard let urns = urns.arrayValue?.map(\.stringValue) else {
                throw ParseError(reason: "does not have a list of URNs under the tag \"\(tag)\"")
            }
            for urn in urns {
                guard let urn else {
                    throw ParseError(reason: "has a URN that is not a string under the tag \"\(tag)\"")
                }
                try add(urn, tag: tag)
            }
        }
    }

    /// Adds a URN. A URN can have only one tag, or its devices would have two names.
    mutating func add(_ urn: String, tag: String) throws(ParseError) {
        func isWord(_ text: String, max: Int) -> Bool {
            (1...max).contains(text.utf8.count) && text.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7f }
        }
        guard isWord(tag, max: Self.maxTagLength) else {
            throw ParseError(
                reason:
                    "has the invalid tag \"\(tag.prefix(80))\" (expected 1 to \(Self.maxTagLength) bytes, no spaces)")
        }
        guard isWord(urn, max: SSDPMessage.maxURNLength) else {
            throw ParseError(
                reason: "has the invalid URN \"\(urn.prefix(80))\" "
                    + "(expected 1 to \(SSDPMessage.maxURNLength) bytes, no spaces)")
        }
        if let other = tags[urn], other != tag {
            throw ParseError(reason: "lists \(urn) under two tags, \(other) and \(tag)")
        }
        guard tags[urn] != nil || tags.count < Self.maxCount else {
            throw ParseError(reason: "has more than \(Self.maxCount) URNs")
        }
        tags[urn] = tag
    }

    /// Removes a URN and returns whether it was present.
    mutating func remove(_ urn: String) -> Bool { tags.removeValue(forKey: urn) != nil }

    /// The list as deterministic JSON in the format of `init(parsing:)`.
    var json: [UInt8] {
        let groups = Dictionary(grouping: tags.keys.sorted()) { tags[$0] ?? "" }
        let fields = groups.sorted { $0.key < $1.key }.map { tag, urns in
            (tag, JSONValue.array(urns.map(JSONValue.string)))
        }
        return JSONValue.object([("ssdp", .object([("tags", .object(fields))]))]).serialized()
    }

    /// Returns the service name by RackHD's rule; nil if the URN is not listed. URNs are case-sensitive.
    func service(of urn: String) -> String? {
        tags[urn].map { tag in
            // `urn:schemas-upnp-org:service:api:2.0` is `service:api:2.0`.
            let parts = urn.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            return "\(tag)-\(parts.count > 2 && parts[2].contains(":") ? String(parts[2]) : urn)"
        }
    }
}
