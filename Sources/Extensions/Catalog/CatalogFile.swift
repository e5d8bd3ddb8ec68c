import APISupport
import Basics
package import JSON
import YAML

/// A JSON or YAML file that lists instances and routing policies, before its entries are validated. It extends the
/// format of Amalgam8's file catalog.
package struct CatalogFile: Sendable {
    package enum Format: Sendable {
        case json, yaml

        /// Returns nil for hidden files, editor backups and other unrelated files.
        package init?(fileName name: String) {
            guard !name.hasPrefix("."), let dot = name.lastIndex(of: ".") else { return nil }
            switch name[dot...].lowercased() {
            // Early Amalgam8 manuals say `.conf`, while the code reads `.json`.
            case ".json", ".conf": self = .json
            case ".yaml", ".yml": self = .yaml
            default: return nil
            }
        }
    }

    /// An element of one of the two lists.
    package struct Item: Sendable {
        package let value: JSONValue
        /// The line and column.
        package let location: String
        fileprivate let fieldLocations: [(name: String, location: String)]

        /// Returns the problem with the location of its field, or else that of the entry.
        package func locating(_ problem: CatalogProblem) -> CatalogProblem {
            let field = String(problem.error.prefix { !":.[ ".contains($0) })
            return problem.at(fieldLocations.last { JSONText.matches($0.name, field: field) }?.location ?? location)
        }
    }

    package static let maxBytes: Int = 16 << 20
    private static let listNames: [String] = ["instances", "policies"]

    /// Nil if the file does not have the field.
    package private(set) var instances: [Item]?
    package private(set) var policies: [Item]?
    /// The top-level fields that have no effect.
    package private(set) var problems: [CatalogProblem] = []

    /// - Parameter readsPolicies: If false, `policies` is a field without effect, whatever its value.
    package init(parsing bytes: [UInt8], format: Format, readsPolicies: Bool = true) throws(CatalogProblem) {
        let names: [String] = readsPolicies ? Self.listNames : ["instances"]
        if format == .json { try readJSON(bytes, names) } else { try readYAML(bytes, names) }
        // The parsers replace invalid bytes, which is harmless in a comment but corrupts a value.
        if String(validating: bytes, as: UTF8.self) == nil,
            let item = ((instances ?? []) + (policies ?? [])).first(where: \.value.hasReplacementCharacter)
        {
            throw CatalogProblem("the entry is not valid UTF-8").at(item.location)
        }
    }

    private mutating func set(_ name: String, to items: [Item], at location: String) {
        if (name == "instances" ? instances : policies) != nil {
            problems.append(CatalogProblem(duplicate: name).at(location))
        }
        if name == "instances" { instances = items } else { policies = items }
    }

    private mutating func ignore(_ name: String, at location: String) {
        let field: IgnoredField =
            JSONText.matches(name, field: "policies")
            ? IgnoredField(name, "not supported by --catalog-files", remedy: "set them with 'regdns apply'")
            : IgnoredField(unknown: name, known: Self.listNames)
        problems.append(CatalogProblem(field).at(location))
    }

    /// The error for a file without a list. A misspelled name is the likely cause.
    private func missingList(expected: String) -> CatalogProblem {
        let hint: String = problems.first { $0.error.hasSuffix("?") }.map { "; " + $0.error } ?? ""
        return CatalogProblem("missing field \"instances\", expected \(expected)\(hint)")
    }

    // MARK: JSON

    private mutating func readJSON(_ bytes: [UInt8], _ names: [String]) throws(CatalogProblem) {
        var location = TextLocation(bytes)
        do throws(JSONError) {
            var reader = JSONReader(bytes, skipsByteOrderMark: true)
            try reader.readObject { (name, reader) throws(JSONError) in
                location.move(to: reader.offset)
                let start: String = location.text
                guard let list = names.first(where: { JSONText.matches(name, field: $0) }) else {
                    // Editors find the schema there.
                    if name != "$schema" { ignore(name, at: start) }
                    _ = try reader.readValue()
                    return
                }
                set(list, to: try Self.items(&reader, &location), at: start)
            }
            try reader.finish()
        } catch {
            location.move(to: error.offset)
            throw CatalogProblem("expected \(error.expected)").at(location.text)
        }
        if instances == nil, policies == nil { throw missingList(expected: #"{"instances": [ … ]}"#) }
    }

    private static func items(_ reader: inout JSONReader, _ location: inout TextLocation) throws(JSONError) -> [Item] {
        // `null` is an empty list.
        guard reader.peek() != UInt8(ascii: "n") else {
            _ = try reader.readValue()
            return []
        }
        var items: [Item] = []
        try reader.readArray { (reader) throws(JSONError) in
            let isObject: Bool = reader.peek() == UInt8(ascii: "{")
            location.move(to: reader.offset)
            let start: String = location.text
            guard isObject else {
                return items.append(Item(value: try reader.readValue(), location: start, fieldLocations: []))
            }
            var (fields, locations): ([(String, JSONValue)], [(String, String)]) = ([], [])
            try reader.readObject { (name, reader) throws(JSONError) in
                _ = reader.peek()
                location.move(to: reader.offset)
                locations.append((name, location.text))
                fields.append((name, try reader.readValue()))
            }
            items.append(Item(value: .object(fields), location: start, fieldLocations: locations))
        }
        return items
    }

    // MARK: YAML

    private mutating func readYAML(_ bytes: [UInt8], _ names: [String]) throws(CatalogProblem) {
        var limits = YAMLLimits()
        limits.maxBytes = max(limits.maxBytes, bytes.count)
        limits.values = limits.maxBytes
        let root: YAMLValue?
        do throws(YAMLError) {
            root = try YAMLReader.read(bytes, limits: limits)
        } catch {
            let remedy: String = error.reason.hasPrefix("has a duplicate key") ? "; remove one" : ""
            throw CatalogProblem(error.reason + remedy).at(error.location.text)
        }
        for member in root?.members ?? [] {
            guard let name = names.first(where: { JSONText.matches(member.key, field: $0) }) else {
                // A misspelled list may define anchors too, and `--prune` would delete its entries.
                let isMisspelled: Bool =
                    member.value.members.isEmpty && !member.key.hasPrefix("x-")
                    && !EditDistance.hint(member.key, among: Self.listNames).isEmpty
                if !member.definesAnchor || isMisspelled { ignore(member.key, at: member.location.text) }
                continue
            }
            var values: [YAMLValue] = []
            if case .list(let list) = member.value.content {
                values = list
            } else if !member.value.isNull {
                throw CatalogProblem("\(name): expected a list").at(member.value.location.text)
            }
            let items: [Item] = values.map { value in
                Item(
                    value: value.entryJSON, location: value.location.text,
                    fieldLocations: value.members.map { ($0.key, $0.location.text) })
            }
            set(name, to: items, at: member.location.text)
        }
        guard instances == nil, policies == nil else { return }
        throw missingList(expected: #""instances:" followed by a list"#).at(root?.location.text)
    }
}
