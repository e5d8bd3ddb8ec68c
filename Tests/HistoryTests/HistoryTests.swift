import Basics
import Dispatch
import Files
import HTTPServer
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import History

@Suite("The history", .serialized)
struct HistoryTests {
    private static let filler = String(repeating: "x", count: 2_000)

    @Test("Pages list each matching entry once and in order, although requests overlap")
    func paging() async throws {
        let fixture = try HistoryFixture(maxBytes: 8 << 20)
        var random = SplitMix64(seed: 7)
        var expected: [String: Set<HistoryID>] = [:]
        var slow = WriteAuthor(api: "http", client: nil)
        for number in 0..<600 {
            if number % 40 == 0 { slow = WriteAuthor(api: "http", client: nil) }
            let service = "s\(random.next() % 3)"
            let intents = [fixture.put(service, "i\(number)"), fixture.delete(service, "i\(number)")]
            let author = random.next() % 5 == 0 ? slow : WriteAuthor(api: "http", client: nil)
            let id = try fixture.request(Array(intents.prefix(1 + number % 2)), by: author)
            for name in ["", service.uppercased()] { expected[name, default: []].insert(id) }
            fixture.clock.advance(milliseconds: [0, 0, 1, 90, 1_500][Int(random.next() % 5)])
            if random.next() % 25 == 0 { try await fixture.flush() }
        }
        for (name, ids) in expected {
            for (parameter, tenant) in [("service_name", "default"), ("q", "default"), ("service_name", nil)] {
                var (found, next): ([HistoryID], HistoryID?) = ([], .max)
                while let before = next {
                    let page = try await fixture.page(
                        [(parameter, name), ("limit", "7"), ("before", "\(before)")], in: tenant)
                    (found, next) = (found + page.entries.map(\.id), page.next)
                }
                #expect(found == ids.sorted(by: >))
            }
        }
    }

    @Test("A flapping check and a busy tenant evict only their own changes", arguments: [false, true])
    func eviction(isOnDisk: Bool) async throws {
        let folder = try TemporaryFolder()
        let fixture = try HistoryFixture(directory: isOnDisk ? folder.path : nil)
        try fixture.request([fixture.put("billing", "b")])
        let id = try fixture.request([fixture.delete("billing", "b")])
        for number in 0..<600 {
            try fixture.request([fixture.put("web", "w", text: Self.filler, failure: "error \(number)")])
            try fixture.request([fixture.put("job", "j", in: "busy", text: Self.filler)])
            try fixture.request([fixture.delete("job", "j", in: "busy")])
            fixture.clock.advance(milliseconds: 10)
            if number % 10 == 0 { try await fixture.flush() }
        }
        let page = try await fixture.page([("service_name", "billing")])
        #expect(page.entries.count == 2 && page.gaps.map(\.reason) == ["its history is full"])
        #expect(try await !fixture.history.entry(id, in: .default).mayBeIncomplete)
        let counters = try #require(fixture.history.store?.counters)
        #expect(counters.evicted > 1_000 && counters.lost == 0 && counters.bytes <= 1 << 20)
        #expect(FileStatus(folder.path + "/history.db")?.size ?? 0 <= 1 << 20)
    }

    @Test("Entries are removed after 30 days, with their index")
    func retention() async throws {
        let fixture = try HistoryFixture()
        try fixture.request([fixture.put("web", "w")])
        fixture.clock.advance(milliseconds: HistoryStore.retentionMilliseconds - 1)
        #expect(try await fixture.page().entries.count == 1)
        #expect(try await fixture.page([("since", "29d")]).entries.isEmpty)
        fixture.clock.advance(milliseconds: 2)
        let rows = try await fixture.history.store?.read { file in
            ["chunks", "names", "usage"].map { try? file.numbers("SELECT count(*) FROM \($0)") }
        }
        #expect(rows == [[0], [0], [0]])
    }

    @Test("While the disk hangs, writes go on, reads give up, deletes have a reserve, and the gap is shown")
    func hangingDisk() async throws {
        let fixture = try HistoryFixture(memoryBytes: 256 << 10)
        let (store, disk) = (try #require(fixture.history.store), DispatchSemaphore(value: 0))
        await #expect(throws: HistoryStore.Unreadable.self) { try await store.read { _ in disk.wait() } }
        for number in 0..<1_000 { try fixture.request([fixture.put("web", "w\(number)")]) }
        let id = try fixture.request([fixture.delete("web", "w1")])
        #expect(store.counters.lost > 0 && store.counters.queuedBytes <= store.limits.queueBytes)
        #expect(try await fixture.page().unavailable.map(\.node) == ["n1"])
        disk.signal()
        let page = try await fixture.page()
        #expect(page.entries.first?.id == id && page.gaps.contains { $0.reason.contains("faster") })
    }

    @Test("The database and its write-ahead log together stay within the size")
    func diskSpace() async throws {
        let folder = try TemporaryFolder()
        let size = 16 << 20
        let fixture = try HistoryFixture(directory: folder.path, maxBytes: size)
        var peak = 0
        for round in 0..<300 {
            try fixture.request((0..<40).map { fixture.put("web", "w\($0)", text: "\(round)" + Self.filler) })
            try await fixture.flush()
            let files = try ["", "-wal"].map { try #require(FileStatus("\(folder.path)/history.db\($0)")) }
            peak = max(peak, files[0].size + files[1].size)
        }
        #expect(try #require(fixture.history.store).counters.evicted > 0)
        #expect(peak <= size)
    }

    @Test("A large entry lists its first changes, and is undone whole or not at all")
    func largeEntry() async throws {
        let folder = try TemporaryFolder()
        let fixture = try HistoryFixture(directory: folder.path, maxBytes: 8 << 20, memoryBytes: 256 << 10)
        let small = try fixture.request((0..<300).map { fixture.put("web", "w\($0)") })
        let entry = try #require(try await fixture.page().entries.first)
        #expect(entry.changeCount == 300 && entry.changes.count == HistoryEntry.maxChanges)
        #expect(try await fixture.history.entry(small, in: .default).records().count == 300)
        let large = try fixture.request((0..<300).map { fixture.put("db", "d\($0)", text: Self.filler + Self.filler) })
        let error = await #expect(throws: APIError.self) { try await fixture.history.entry(large, in: .default) }
        #expect(error?.detail.contains("too large") == true)
        #expect(try await fixture.page().entries.map(\.isUndoable) == [false, true])
    }

    @Test("A host's drain has its author even if the health monitor applies it first")
    func hostDrain() async throws {
        let fixture = try HistoryFixture()
        let entry = try #require(fixture.registry.apply([fixture.put("web", "w")]).changes.first?.current)
        let record = DrainRecord(.host(.ipv4(0x0a00_0001)), reason: "disk", since: 1)
        let id = try fixture.request([
            .put(
                namespace: Namespace("default", .health), key: record.target.key, value: .bytes(record.value),
                lease: .permanent)
        ])
        let drained = try #require(entry.registration).withHealth(InstanceHealth(drain: record.drain))
        try fixture.registry.apply([
            .amend(namespace: .default, key: entry.key, value: .registration(drained), modRevision: entry.modRevision)
        ])
        #expect(try await fixture.page([("service_name", "web")]).entries.first?.id == id)
    }

    @Test("A busy tenant does not use up the log lines of other tenants")
    func logLimit() throws {
        let fixture = try HistoryFixture()
        for (tenant, suppressed) in [("a", 5), ("b", 10)] {
            for _ in 0..<AuditLog.maxTenantLines + 5 {
                try fixture.request([fixture.put("web", "w", in: tenant), fixture.delete("web", "w", in: tenant)])
            }
            try fixture.request([fixture.put("web", "w"), fixture.delete("web", "w")])
            fixture.history.log.flush()
            #expect(fixture.history.log.suppressedCount == suppressed)
        }
    }
}
