@testable import RegistryStore

/// A key below the domain and a value, as an etcd client writes them. The fast parser must agree with the full one, and
/// a registration must survive encoding.
struct ServiceValuePart: FuzzPart {
    var maximumLength: Int { 1_024 }

    var dictionary: [String] {
        [
            "host", "port", "priority", "weight", "text", "mail", "ttl", "targetstrip", "group", "service", "id",
            "tags",
            "status", "type", "endpoint", "metadata", "extra", "origin", "alias_of", "_regdns",
        ].map { "\"\($0)\":" }
    }

    func seeds() throws -> [[UInt8]] {
        let values = try ["SkyDNSMessage", "SimpleValueParser"].flatMap {
            try SeedFiles.literals(in: "RegistryStoreTests/\($0)Tests.swift")
        }
        let health = #"""
            {"host":"::1","service":"web","id":"a","status":"DOWN","extra":{"_regdns":{"status":"UP","node":"n2",
            "home":"n1","moved":"n1 failed","grace":{"node":"n1","until":5},"registrant":"r","checks":[{"type":"tcp"}],
            "bridge":{"machine":"m","node":"n1"},
            "results":[{"id":"tcp","type":"tcp","state":"critical","output":"x","since":1,"pending":true,
            "cause":"silence","isolation":"partial","passes":1}],"drain":{"reason":"r","since":1}},"a":1}}
            """#
        let keys = ["web/a", "east/Web//b/", "a%2Fb/\(String(repeating: "x", count: 64))", "dns/ns/a"]
        return (values.filter { $0.first == UInt8(ascii: "{") } + [Array(health.utf8)]).enumerated().map {
            Array(keys[$0.offset % keys.count].utf8) + [0] + $0.element
        }
    }

    func run(_ bytes: [UInt8]) throws {
        let (path, value) = bytes.halves
        let full = try? SkyDNSMessage.decode(value)
        if let fast = SimpleValueParser.read(value) { try checkEqual(fast, full, "the fast parser's result") }
        if let full {
            let encoded = SkyDNSMessage.encode(full)
            try checkEqual(
                SkyDNSMessage.encode(try SkyDNSMessage.decode(encoded)).utf8Text, encoded.utf8Text, "round trip")
            let alias = SkyDNSMessage.encodeAlias(of: Array("/a".utf8), full)
            try checkEqual(SkyDNSMessage.aliasedKey(alias), Array("/a".utf8), "the key of an alias")
        }
        let (registry, key) = (try Registry.scratch(), Array("/skydns/local/skydns/".utf8) + path)
        guard
            (try? registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)])) != nil
        else { return }
        try checkEqual(registry.entry(namespace: .default, key: key).map(registry.value), value, "the stored value")
        try registry.checkInvariants()
    }
}
