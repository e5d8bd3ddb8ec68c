import Basics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests directories with a TTL after a process pause, and when many expire together.
struct DirectoryPauseTests {
    private func putDirectory(_ api: EtcdFixture, _ path: String, ttl: Int) async throws {
        let answer = try await api.send("PUT", "/v2/keys\(path)?dir=true&ttl=\(ttl)")
        #expect(answer.status == 201)
    }

    @Test("After a pause a directory gets its full TTL again, then expires with its contents")
    func pauseRestartsTTL() async throws {
        let api = try EtcdFixture()
        try await putDirectory(api, "/d", ttl: 30)
        try await api.put("/d/k", "value=1")
        try await putDirectory(api, "/long", ttl: 600)
        api.clock.advance(milliseconds: 90_000)
        api.keyspace.extendDirectories(afterPause: 90_000)
        api.keyspace.expireDirectories()
        #expect(try await api.get("/d").text.contains("\"ttl\":30,"))
        #expect(try await api.get("/long").text.contains("\"ttl\":600,"))
        api.wait(milliseconds: 29_999)
        #expect(try await api.get("/d/k").status == 200)
        api.wait(milliseconds: 1)
        #expect(try await api.get("/d/k").status == 404)
        #expect(try await api.get("/d").status == 404)
        #expect(try await api.get("/long").status == 200)
    }

    @Test("A short delay does not extend directories")
    func delay() async throws {
        let api = try EtcdFixture()
        try await putDirectory(api, "/d", ttl: 30)
        api.clock.advance(milliseconds: 2_000)
        api.keyspace.extendDirectories(afterPause: 2_000)
        #expect(try await api.get("/d").text.contains("\"ttl\":28,"))
    }

    @Test("Directories that expire together are removed in batches")
    func many() async throws {
        let api = try EtcdFixture()
        for number in 0..<300 { try await putDirectory(api, "/d\(number)", ttl: 5) }
        api.clock.advance(milliseconds: 5_000)
        let isDone = [api.keyspace.expireDirectories(), api.keyspace.expireDirectories()]
        #expect(isDone == [false, true])
        #expect(
            api.registry.range(namespace: Namespace.default.with(.directories), lower: [], upper: nil).totalCount == 0)
    }

    @Test("The expiry queue is ordered by time, with parents first")
    func order() {
        var random = SeededRandom.fromEnvironment()
        var queue = Heap<ExpiringDirectory>()
        var expected: [(end: Int64, length: Int)] = []
        for _ in 0..<500 {
            let path = [UInt8](repeating: 97, count: 1 + random.below(5))
            let end = Int64(random.below(50))
            queue.update(ExpiringDirectory(path: path, end: end))
            expected.append((end, path.count))
        }
        var found: [(end: Int64, length: Int)] = []
        while let first = queue.first {
            found.append((first.end, first.path.count))
            queue.removeFirst()
        }
        expected.sort { $0 < $1 }
        #expect(found.map { "\($0)" } == expected.map { "\($0)" }, "seed \(random.seed)")
    }
}
