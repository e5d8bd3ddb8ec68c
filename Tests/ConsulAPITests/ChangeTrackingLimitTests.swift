import RegistryStore
import ServerRuntime
import Testing

@testable import ConsulAPI

/// The limits on what blocking queries track. The smallest memory limit reduces them to a few thousand.
@Suite struct ChangeTrackingLimitTests {
    private let registry: Registry
    private let index: ChangeIndex
    private let memory = MemoryPlan(limit: MemoryPlan.minLimit)

    init() throws {
        registry = try ConsulFixture().registry
        index = ChangeIndex(registry: registry, maxWaiting: 1, memory: memory)
    }

    private func put(_ keys: [[UInt8]]) throws {
        let namespace = Namespace.default.with(.consul)
        try registry.apply(keys.map { .put(namespace: namespace, key: $0, value: .bytes([1]), lease: .permanent) })
        index.follow()
    }

    @Test("At the limit of tracked keys, the older half looks changed once")
    func topics() throws {
        func put(_ name: String) throws { try self.put([KeyValues.key(of: name.utf8)]) }
        func state(_ name: String) -> ChangeIndex.TopicState {
            index.state(of: [.keys(.default, Array(name.utf8)[...])])
        }
        let limit = memory.scaled(131_072, like: .consulResponses)
        try put("old")
        let old = state("old")
        while index.counts.topics < limit - 1 { try put("k\(registry.revision)") }
        try put("recent")
        let recent = state("recent")
        #expect(index.counts.topics == limit && state("old") == old)

        try put("excess")
        #expect(abs(index.counts.topics - limit / 2) <= 2)
        #expect(state("old").revision > old.revision && state("recent") == recent)
        let assumed = state("old")
        try put("another")
        #expect(state("old") == assumed)
    }

    @Test("At the limit of tracked queries, the older half gets a new index for an unchanged response")
    func queries() {
        var indexes = ResponseIndexes(maxQueries: 100)
        func record(_ query: UInt64, at number: Int64) -> Int64 {
            indexes.record(ResponseVersion(digest: 7, number: number, since: .now), to: query, isExact: false).number
        }
        for query in 1...100 as ClosedRange<UInt64> { _ = record(query, at: Int64(query)) }
        #expect(record(1, at: 200) == 1)
        _ = record(101, at: 200)
        #expect(indexes.count == 50)
        #expect(record(100, at: 300) == 100)
        #expect(record(1, at: 300) == 300 && record(1, at: 400) == 300)
    }

    @Test("Too many changed nodes request a scan of the store")
    func changedRecords() throws {
        let limit = memory.scaled(65_536, like: .consulResponses)
        try put((0..<limit).map { NodeRecord.key(of: "a\($0)") })
        #expect(index.takeChangedRecords()?.count == limit)
        try put((0...limit).map { NodeRecord.key(of: "b\($0)") })
        #expect(index.takeChangedRecords() == nil)
        #expect(index.takeChangedRecords() == [])
    }

    @Test("At the limit of members, the one that has been gone the longest is dropped")
    func members() {
        func member(_ name: String, _ status: ConsulMember.Status) -> ConsulMember {
            ConsulMember(name: name, address: "10.0.0.2", status: status, gossip: nil)
        }
        var history = MemberHistory()
        _ = history.update([member("oldest", .failed)], records: [:], now: 0)
        let later = (1..<4_096).map { member("gone\($0)", .failed) }
        #expect(history.update(later, records: [:], now: 1).count == 4_096 && history.status(of: "oldest") == .failed)
        #expect(history.update([member("new", .alive)], records: [:], now: 2).count == 4_096)
        #expect(history.status(of: "oldest") == nil && history.status(of: "new") == .alive)
    }
}
