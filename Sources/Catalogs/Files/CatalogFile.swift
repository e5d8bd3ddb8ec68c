import JSON
package import RegistryStore
import YAML

/// A file of registrations as Amalgam8's catalog of files has them, in JSON or in YAML. Its name says the namespace.
package struct CatalogFile: Hashable, Sendable {
    /// Why a file cannot be used as a whole.
    package struct Fault: Error, Hashable, Sendable {
        /// Line and column from 1; nil when the whole file is meant.
        package let place: String?
        package let reason: String

        package init(place: String?, reason: String) {
            self.place = place
            self.reason = reason
        }
    }

    package enum Format: Sendable {
        case json, yaml
    }

    /// The tag that all its registrations have beside their own.
    static let tag = "filesystem"

    package let items: [CatalogItem]
    /// Entries that are left out: place and reason.
    package let omissions: [Fault]

    // MARK: Names

    /// What a file of this name is for; nil for names that are none of a catalog's: hidden ones, copies that editors
    /// make, anything else that lies there.
    package static func kind(ofName name: String) -> (namespace: Namespace, format: Format)? {
        guard !name.hasPrefix("."), let dot = name.lastIndex(of: "."), dot != name.startIndex else { return nil }
        let format: Format
        switch name[dot...] {
        // The manual of the original's first versions says `.conf`, and their code reads `.json`.
        case ".json", ".conf": format = .json
        case ".yaml", ".yml": format = .yaml
        default: return nil
        }
        let namespace = Namespace(String(name[..<dot]))
        guard (try? namespace.checkName()) != nil else { return nil }
        return (namespace, format)
    }

    // MARK: Content

    package init(parsing octets: [UInt8], namespace: Namespace, format: Format) throws(Fault) {
        let entries = format == .json ? try Self.json(octets) : try Self.yaml(octets)
        var items: [CatalogItem] = []
        var omissions: [Fault] = []
        for entry in entries {
            do throws(Omission) {
                items.append(try entry.item(in: namespace))
            } catch {
                guard !error.isFault else { throw Fault(place: entry.place, reason: error.reason) }
                omissions.append(Fault(place: entry.place, reason: error.reason))
            }
        }
        self.items = items
        self.omissions = omissions
    }

    private static let expected = "expected {\"instances\": [ … ]}"

    private static func json(_ octets: [UInt8]) throws(Fault) -> [FileEntry] {
        var entries: [FileEntry] = []
        var hasList = false
        var place = TextPlace(octets)
        do throws(JSONError) {
            var reader = JSONReader(octets, ignoresMark: true)
            try reader.readObject { (name, reader) throws(JSONError) in
                guard JSONText.matches(name, field: "instances") else {
                    _ = try reader.readValue()
                    return
                }
                hasList = true
                entries = []
                if reader.peek() == UInt8(ascii: "n") {
                    _ = try reader.readValue()
                    return
                }
                try reader.readArray { (reader) throws(JSONError) in
                    _ = reader.peek()
                    place.move(to: reader.offset)
                    entries.append(FileEntry(value: try reader.readValue(), place: place.text, isYAML: false))
                }
            }
            try reader.finish()
        } catch {
            place.move(to: error.offset)
            throw Fault(place: place.text, reason: "expected \(error.expected)")
        }
        guard hasList else { throw Fault(place: nil, reason: "has no \"instances\", \(expected)") }
        return entries
    }

    private static func yaml(_ octets: [UInt8]) throws(Fault) -> [FileEntry] {
        var limits = YAMLLimits()
        limits.octets = max(limits.octets, octets.count)
        limits.values = limits.octets
        let root: YAMLValue?
        do throws(YAMLError) {
            root = try YAMLReader.read(octets, limits: limits)
        } catch {
            throw Fault(place: error.place.text, reason: error.reason)
        }
        guard case .map(let members)? = root?.content,
            let list = members.last(where: { $0.key == "instances" })?.value
        else {
            let reason = "has no \"instances\", expected \"instances:\" and a list"
            throw Fault(place: root?.place.text, reason: reason)
        }
        if list.isNothing { return [] }
        guard case .list(let entries) = list.content else {
            throw Fault(place: list.place.text, reason: "instances: expected a list")
        }
        return entries.map { FileEntry(value: $0.json, place: $0.place.text, isYAML: true) }
    }
}

/// Line and column of an octet. It goes through a text once, however many places are asked for.
private struct TextPlace {
    private let octets: [UInt8]
    private var offset = 0
    private var line = 1
    private var column = 1

    init(_ octets: [UInt8]) { self.octets = octets }

    var text: String { "\(line):\(column)" }

    /// - Parameter next: not before the last one.
    mutating func move(to next: Int) {
        while offset < min(next, octets.count) {
            if octets[offset] == UInt8(ascii: "\n") {
                (line, column) = (line + 1, 1)
            } else if octets[offset] & 0xC0 != 0x80 {
                // In UTF-8 all octets of a character but its first begin with the bits 10.
                column += 1
            }
            offset += 1
        }
    }
}

/// Why an entry of a file is not registered.
private struct Omission: Error {
    let reason: String
    /// Whether the whole file is to be mended first: something in it is not what it should be.
    var isFault = false
}

/// One of the registrations of a file as it stands there.
private struct FileEntry {
    let value: JSONValue
    let place: String
    let isYAML: Bool

    func item(in namespace: Namespace) throws(Omission) -> CatalogItem {
        guard case .object = value else { throw mismatch("instances", value, "a registration") }
        let service = try text("service_name", of: value) ?? ""
        let endpoint = value.member("endpoint") ?? .object([])
        guard case .object = endpoint else { throw mismatch("endpoint", endpoint, "type and value") }
        let type = try text("type", "endpoint.", of: endpoint) ?? ""
        let address = try text("value", "endpoint.", of: endpoint) ?? ""
        let status = try text("status", of: value) ?? ""
        let tags = try self.tags()
        guard !service.isEmpty else { throw Omission(reason: "the entry has no service_name, and is left out") }
        guard !address.isEmpty else { throw Omission(reason: "\(service) has no endpoint.value, and is left out") }
        let item = CatalogItem(
            namespace: namespace, service: service,
            id: SHA256.hex(Array("\(service)/\(type)/\(address)".utf8), digits: 16),
            endpointType: type.isEmpty ? "tcp" : type, endpoint: address, tags: tags + [CatalogFile.tag],
            status: status.isEmpty ? "UP" : status, metadata: value.member("metadata")?.serialized())
        var registration = item.registration
        registration.priority = try srvField("priority")
        registration.weight = try srvField("weight")
        return CatalogItem(namespace: namespace, registration: registration)
    }

    /// A 16-bit field of the SRV record; 0 if it is not set.
    private func srvField(_ name: String) throws(Omission) -> Int {
        guard let member = value.member(name) else { return 0 }
        guard let number = member.int64Value.flatMap({ UInt16(exactly: $0) }) else {
            throw mismatch(name, member, "a whole number from 0 to 65535")
        }
        return Int(number)
    }

    private func tags() throws(Omission) -> [String] {
        guard let list = value.member("tags") else { return [] }
        let tags = list.arrayValue?.compactMap(text)
        guard let tags, tags.count == list.arrayValue?.count else {
            throw mismatch("tags", list, "a list of texts")
        }
        return tags
    }

    private func text(_ name: String, _ path: String = "", of value: JSONValue) throws(Omission) -> String? {
        guard let member = value.member(name) else { return nil }
        guard let text = text(member) else { throw mismatch(path + name, member, "a text") }
        return text
    }

    /// In YAML a text may stand without quotes although it looks like a number or a truth value.
    private func text(_ value: JSONValue) -> String? {
        switch value {
        case .string(let text): text
        case .number(let text) where isYAML: text
        case .bool(let truth) where isYAML: truth ? "true" : "false"
        default: nil
        }
    }

    private func mismatch(_ name: String, _ value: JSONValue, _ expected: String) -> Omission {
        let shown = String(decoding: value.serialized().prefix(60), as: UTF8.self)
        return Omission(reason: "\(name): expected \(expected), got \(shown)", isFault: true)
    }
}

extension YAMLPlace {
    var text: String { "\(line):\(column)" }
}

extension YAMLValue {
    /// The value as JSON has it: without quotes, numbers and truth values are what they look like.
    fileprivate var json: JSONValue {
        switch content {
        case .map(let members): return .object(members.map { ($0.key, $0.value.json) })
        case .list(let values): return .array(values.map(\.json))
        case .text(let text, let isQuoted):
            if isQuoted { return .string(text) }
            if isNothing { return .null }
            switch text {
            case "true", "True", "TRUE": return .bool(true)
            case "false", "False", "FALSE": return .bool(false)
            default: break
            }
            if case .number(let number)? = try? JSONValue.parse(Array(text.utf8)) { return .number(number) }
            return .string(text)
        }
    }
}
