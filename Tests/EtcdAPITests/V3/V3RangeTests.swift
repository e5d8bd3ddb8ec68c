import EtcdMessages
import GRPC
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v3: reading")
struct V3RangeTests {
    private let api: V3Fixture

    init() throws { api = try V3Fixture() }

    private func keys(_ response: EtcdRangeResponse) -> String {
        response.kvs.map { String(decoding: $0.key, as: UTF8.self) }.joined()
    }

    struct Sort: Sendable, CustomTestStringConvertible {
        let target: EtcdRangeRequest.SortTarget
        let order: EtcdRangeRequest.SortOrder
        let limit: Int64
        let expected: String
        var testDescription: String { "\(target) \(order) limit \(limit)" }
    }

    /// Verified against etcd 3.4.23 by the conformance cases `v3-more-sort-*`.
    static let sorts = [
        Sort(target: .key, order: .none, limit: 0, expected: "abcd"),
        Sort(target: .key, order: .ascend, limit: 3, expected: "abc"),
        Sort(target: .key, order: .descend, limit: 3, expected: "dcb"),
        Sort(target: .version, order: .ascend, limit: 0, expected: "acdb"),
        Sort(target: .version, order: .descend, limit: 0, expected: "bacd"),
        Sort(target: .create, order: .descend, limit: 0, expected: "badc"),
        Sort(target: .mod, order: .none, limit: 0, expected: "cdab"),
        // Without a sort order, limit + 1 entries are read first and then sorted.
        Sort(target: .mod, order: .none, limit: 2, expected: "ca"),
        Sort(target: .mod, order: .descend, limit: 2, expected: "ba"),
        Sort(target: .value, order: .ascend, limit: 0, expected: "abdc"),
        Sort(target: .value, order: .descend, limit: 0, expected: "cabd"),
    ]

    @Test("Sorting matches etcd: ties stay in key order, even when descending", arguments: sorts)
    func sorting(_ sort: Sort) throws {
        for (key, value) in [("c", "2"), ("d", "1"), ("a", "1"), ("b", "0"), ("b", "1")] { try api.put(key, value) }
        let response = try api.range("a", "e") { request in
            request.sortTarget = sort.target
            request.sortOrder = sort.order
            request.limit = sort.limit
        }
        #expect(keys(response) == sort.expected)
        #expect(response.count == 4)
        #expect(response.more == (sort.limit > 0))
    }

    @Test(
        "key and range_end select the same keys as in etcd",
        arguments: [
            ("b", "", "b"), ("a", "c", "ab"), ("b", "\\0", "bcd"), ("\\0", "\\0", "abcd"), ("c", "a", ""),
            ("b", "b", ""), ("x", "", ""), ("bb", "d", "c"),
        ])
    func bounds(key: String, end: String, expected: String) throws {
        for key in ["a", "b", "c", "d"] { try api.put(key) }
        let response = try api.range(key, end)
        #expect(keys(response) == expected)
        #expect(response.count == Int64(expected.utf8.count))
        #expect(!response.more)
    }

    @Test(
        "limit, count_only and keys_only shape the result but not the count",
        arguments: [(0, 3, false), (-1, 3, false), (1, 1, true), (3, 3, false), (4, 3, false)])
    func limits(limit: Int64, given: Int, more: Bool) throws {
        for key in ["a", "b", "c"] { try api.put(key, "v") }
        let response = try api.range("a", "z") { $0.limit = limit }
        #expect(response.kvs.count == given && response.more == more && response.count == 3)
        let counted = try api.range("a", "z") { request in
            request.limit = limit
            request.countOnly = true
        }
        #expect(counted.kvs.isEmpty && counted.count == 3 && !counted.more)
        #expect(try api.range("a", "z") { $0.keysOnly = true }.kvs.allSatisfy(\.value.isEmpty))
    }

    @Test("Revision filters select keys, and the count ignores them")
    func selection() throws {
        for key in ["a", "b", "c"] { try api.put(key) }
        try api.put("a", "again")
        func selected(_ change: (inout EtcdRangeRequest) -> Void) throws -> String {
            let response = try api.range("a", "z", change)
            #expect(response.count == 3)
            return keys(response)
        }
        #expect(try selected { $0.minModRevision = 4 } == "ac")
        #expect(try selected { $0.maxModRevision = 3 } == "b")
        #expect(try selected { $0.minCreateRevision = 3 } == "bc")
        #expect(try selected { $0.maxCreateRevision = 2 } == "a")
    }

    @Test("Past revisions are readable, but future and compacted ones are not")
    func past() throws {
        try api.put("a", "1")  // 2
        try api.put("b", "1")  // 3
        try api.delete("a")  // 4
        try api.put("b", "2")  // 5
        func at(_ revision: Int64) throws(GRPCStatus) -> [String] {
            let response = try api.range("a", "z") { $0.revision = revision }
            #expect(response.header.revision == 5)
            return response.kvs.map(\.text)
        }
        #expect(try at(2) == ["a=1"])
        #expect(try at(3) == ["a=1", "b=1"])
        #expect(try at(4) == ["b=1"])
        #expect(try at(5) == ["b=2"])
        #expect(try at(-7) == ["b=2"])
        #expect(throws: GRPCStatus.futureRevision) { try at(6) }
        try api.compact(4)
        #expect(try at(4) == ["b=1"])
        #expect(throws: GRPCStatus.compacted) { try at(3) }
        #expect(throws: GRPCStatus.compacted) { try api.compact(4) }
        #expect(throws: GRPCStatus.compacted) { try api.compact(2) }
        #expect(throws: GRPCStatus.futureRevision) { try api.compact(6) }
        try api.compact(5)
        #expect(try at(5) == ["b=2"])
    }

    @Test("A revision from another node or an earlier run is reported as compacted")
    func foreign() throws {
        try api.put("a", "1")
        for number in [1 << 45, (3 << 45) + 7] as [Int64] {
            #expect(throws: GRPCStatus.compacted) { try api.range("a") { $0.revision = number } }
        }
    }

    @Test("A registration made through another API has a rendered value and a lease")
    func registrations() throws {
        let instance = InstanceAttributes(
            service: "web", id: "1", tags: [], status: "UP", endpointType: "tcp", endpoint: "10.0.0.1:80",
            metadata: nil, extra: nil, origin: "")
        let registration = Registration(host: .ipv4(0x0a00_0001), port: 80, instance: instance)
        let key = api.registry.layout.primaryKey(service: "web", id: "1")
        try api.registry.apply([
            .put(
                namespace: .default, key: key, value: .registration(registration), lease: .own(milliseconds: 30_500))
        ])
        let found = try #require(try api.range(String(decoding: key, as: UTF8.self)).kvs.first)
        #expect(String(decoding: found.value, as: UTF8.self).contains("\"host\":\"10.0.0.1\""))
        let lease = try api.timeToLive(found.lease)
        #expect(lease.grantedTtl == 31 && lease.ttl == 30)
        #expect(lease.keys == [found.key])
    }

    @Test("An empty key is rejected")
    func emptyKey() throws {
        #expect(throws: GRPCStatus.emptyKey) { try api.range("") }
        #expect(throws: GRPCStatus.emptyKey) { try api.range("", "\\0") }
    }
}
