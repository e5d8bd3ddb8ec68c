import DNSWire
import JSON
import RegistryStore
import Testing

@Suite("Dynamic records in the store")
struct DynamicRecordTests {
    private func record(
        _ name: String, _ type: RRType = .a, _ rdata: [UInt8] = [10, 0, 0, 1], ttl: UInt32 = 60
    ) throws -> DynamicRecord {
        try DynamicRecord(owner: OwnerName(name), type: type, ttl: ttl, rdata: rdata, keyName: "k", updatedAt: 1_500)
    }

    private func registry(capacity: Int = -1) throws -> Registry {
        var limits = RegistryLimits()
        limits.namespaceCapacity = capacity
        return Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n", origin: 1,
            limits: limits, clock: RegistryClock(monotonicMilliseconds: { 0 }, unixMilliseconds: { 1_700_000_000_000 }))
    }

    @Test func theStoredFormatIsStable() throws {
        let record = try record("PC.lan")
        #expect(String(decoding: record.key, as: UTF8.self) == "lan.pc,A,47b774c93d5c0301cf44937581d402c3")
        #expect(
            String(decoding: record.json.serialized(), as: UTF8.self)
                == #"{"name":"pc.lan.","type":"A","ttl":60,"data":"10.0.0.1","key_name":"k","#
                + #""updated_at":"1970-01-01T00:00:01.5Z"}"#)
    }

    @Test func anyNameAndDataAreReadBackAtExactlyTheirName() throws {
        let registry = try registry()
        let long = Array(repeating: String(repeating: #"\255"#, count: 60), count: 4).joined(separator: ".")
        let records = try ["a.b", "x.a.b", #"a\.b"#, #"b\.a"#, "a,A.b", "a." + long, "b." + long].map {
            try record($0, .txt, [0, 255] + Array(0...254))
        }
        try registry.apply(records.map { $0.put(in: .default) })
        for record in records { #expect(registry.dynamicRecords(at: record.owner, in: .default) == [record]) }
        #expect(registry.dynamicRecords(at: records[0].owner, in: Namespace("other")).isEmpty)
    }

    @Test func theKeyIgnoresTheTTLAndTheCaseOfNames() throws {
        #expect(try record("a", .cname, [1, 0x41, 0], ttl: 1).key == record("a", .cname, [1, 0x61, 0]).key)
        #expect(try record("a", .txt, [1, 0x41]).key != record("a", .txt, [1, 0x61]).key)
    }

    @Test func invalidRecordsAreRejected() throws {
        #expect(throws: RegistryError.self) { try record(".") }
        let invalid: [(RRType, [UInt8])] = [
            (.ns, [0]), (.a, [1]), (.txt, [5, 1]), (.cname, [0xc0, 12]), (.dhcid, []), (.dname, [0]),
            (.dnskey, [1, 0, 3, 13, 1]), (.any, [1]), (RRType(rawValue: 1234), [1]), (.sshfp, [4, 2, 1]),
            (.tlsa, [3, 1, 1]), (.caa, [0, 1, 0x20]),
        ]
        for (type, rdata) in invalid { #expect(throws: RegistryError.self) { try record("a", type, rdata) } }
        #expect(throws: RegistryError.self) { try record("a", ttl: .max) }
        let (registry, value) = (try registry(), try record("b").json.serialized())
        let namespace = Namespace.default.with(.records)
        try registry.apply([.put(namespace: namespace, key: record("a").key, value: .bytes(value), lease: .permanent)])
        #expect(try registry.dynamicRecords(at: OwnerName("a"), in: .default).isEmpty)
    }

    @Test func recordsCountAgainstTheNamespaceCapacity() throws {
        let registry = try registry(capacity: 1)
        for ttl: UInt32 in [1, 2] { try registry.apply([record("a", ttl: ttl).put(in: .default)]) }
        #expect(throws: RegistryError.self) { try registry.apply([record("b").put(in: .default)]) }
    }
}
