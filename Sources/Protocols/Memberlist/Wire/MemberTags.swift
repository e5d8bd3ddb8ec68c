/// Encodes tags as member metadata in serf's format: the byte `ff` followed by a msgpack map of strings.
package enum MemberTags {
    private static let magicByte: UInt8 = 0xff

    /// Encodes the tags, sorted by name.
    package static func encode(_ tags: [String: String]) -> [UInt8] {
        var writer = MessagePackWriter(type: magicByte)
        writer.map(tags.count)
        for (name, value) in tags.sorted(by: { Array($0.key.utf8).lexicographicallyPrecedes(Array($1.key.utf8)) }) {
            writer.text(name.utf8)
            writer.text(value.utf8)
        }
        return writer.bytes
    }

    /// Decodes tags, or returns nil if the metadata has another format. Invalid UTF-8 is replaced, and the last of
    /// duplicate names wins.
    package static func decode(_ meta: [UInt8]) -> [String: String]? {
        guard meta.first == magicByte else { return nil }
        var reader = MessagePackReader(meta, at: 1)
        do {
            guard case .map(let count) = try reader.head() else { return nil }
            var tags: [String: String] = [:]
            for _ in 0..<count {
                guard case .text(let name) = try reader.head(), case .text(let value) = try reader.head() else {
                    return nil
                }
                tags[String(decoding: name, as: UTF8.self)] = String(decoding: value, as: UTF8.self)
            }
            return reader.isAtEnd ? tags : nil
        } catch {
            return nil
        }
    }
}
