package import Settings

/// The settings that describe this node to Consul clients.
package enum MemberSettings {
    static let nodeMeta = Setting(
        "consul-node-meta", "KEY:VALUE", .nodeMeta, list: true, reloadable: true,
        help: "Metadata of this node in the Consul catalog, such as rack:r1. At most 64 keys.")

    package static let all = [nodeMeta.spec]

    /// Consul's limit.
    private static let maxPairs = 64

    /// Returns `--consul-node-meta`. Of two pairs with the same key, the last one applies.
    package static func nodeMeta(_ values: SettingValues) throws(UserError) -> [String: String] {
        let meta = Dictionary(values.list(nodeMeta)) { _, last in last }
        guard meta.count <= maxPairs else {
            throw UserError(
                what: values.location(of: nodeMeta.spec.name), why: "has \(meta.count) keys",
                remedy: "use at most \(maxPairs)")
        }
        return meta
    }
}

extension ValueParser where Value == (String, String) {
    /// A key and a value that Consul accepts as node metadata. The value may be omitted.
    fileprivate static let nodeMeta = ValueParser(
        noun: "valid node metadata",
        example: "KEY:VALUE, with a key of up to 128 letters, digits, - and _ that does not start with consul-, and a"
            + " value of up to 512 bytes"
    ) { text in
        let key = text.prefix { $0 != ":" }
        let value = text.dropFirst(key.count + 1)
        guard (1...128).contains(key.count), value.utf8.count <= 512, !key.hasPrefix("consul-"),
            key.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") })
        else { return nil }
        return (String(key), String(value))
    }
}
