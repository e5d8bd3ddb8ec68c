import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests the v2 tree over keys written through other APIs, and the limits on its in-memory state.
struct KeyspaceTests {
    private func put(_ api: EtcdFixture, _ key: String, _ value: String = "v") throws {
        _ = try api.registry.apply([
            .put(namespace: .default, key: Array(key.utf8), value: .bytes(Array(value.utf8)), lease: .permanent)
        ])
    }

    private func keys(_ answer: EtcdFixture.Answer) -> [String] {
        answer.text.matches(of: /"key":"([^"]*)"/).map { String($0.1) }
    }

    @Test func keysFromOtherAPIsAreInTheTree() async throws {
        let api = try EtcdFixture()
        try put(api, "/a/b/c", "1")
        try put(api, "/a/b-c", "2")
        #expect(keys(try await api.get("/?recursive=true")) == ["/a", "/a/b", "/a/b/c", "/a/b-c"])
        #expect(keys(try await api.get("/a")) == ["/a", "/a/b", "/a/b-c"])
        let directory = try await api.get("/a/b")
        #expect(directory.text.contains("\"modifiedIndex\":2,\"createdIndex\":2}}"))
    }

    @Test func inAClusterAnEqualSetIsAWriteButARefreshIsNot() async throws {
        let api = try EtcdFixture()
        api.registry.startReplicating()
        var operations: [UInt64] = []
        for query in ["value=v", "refresh=true&prevExist=true", "refresh=true", "value=v"] {
            api.clock.advance(milliseconds: 10)
            #expect(try await api.send("PUT", "/v2/keys/a?ttl=30&" + query).text.contains("\"value\":\"v\""))
            operations.append(api.registry.context().completeHead(origin: 7))
        }
        #expect(operations == [1, 1, 1, 2])
    }

    @Test func inAClusterADirectoryThatExpiresSparesUnseenKeys() async throws {
        let api = try EtcdFixture()
        api.registry.startReplicating()
        for path in ["/expired", "/deleted"] {
            #expect(try await api.send("PUT", "/v2/keys\(path)?dir=true&ttl=5").status == 201)
            #expect(try await api.put(path + "/a", "value=1").status == 201)
        }
        #expect(try await api.send("DELETE", "/v2/keys/deleted?recursive=true").status == 200)
        let rangeTombstones = api.registry.counts().unseenTombstones
        #expect(rangeTombstones > 0)
        api.wait(milliseconds: 5000)
        #expect(try await api.get("/expired/a").status == 404)
        #expect(api.registry.counts().unseenTombstones == rangeTombstones)
    }

    @Test func keysThatAreNotCleanPathsHaveNoNode() async throws {
        let api = try EtcdFixture()
        for key in ["a", "/a//b", "/a/", "/a/./b", "/a/../b", "//", "/a/b//", "noslash/x"] { try put(api, key) }
        try put(api, "/a/z")
        #expect(keys(try await api.get("/?recursive=true")) == ["/a", "/a/b", "/a/z"])
        #expect(keys(try await api.get("/a")) == ["/a", "/a/b", "/a/z"])
        #expect(try await api.get("/b").status == 404)
    }

    @Test func aDirectoryHidesAKeyWithTheSamePath() async throws {
        let api = try EtcdFixture()
        try put(api, "/a/b", "file")
        try put(api, "/a/b-", "between")
        try put(api, "/a/b/c", "below")
        #expect(keys(try await api.get("/a?recursive=true")) == ["/a", "/a/b", "/a/b/c", "/a/b-"])
        #expect(keys(try await api.get("/a")) == ["/a", "/a/b", "/a/b-"])
        #expect(try await api.get("/a/b").text.contains("\"dir\":true"))
        #expect(try await api.put("/a/b", "value=x").text.contains("\"errorCode\":102"))
        #expect(try await api.put("/a/b/d", "value=x").status == 201)
        #expect(try await api.delete("/a/b?recursive=true").status == 200)
        #expect(keys(try await api.get("/?recursive=true")) == ["/a", "/a/b-"])
    }

    @Test func aKeyFromAnotherAPIReplacesAnEmptyDirectory() async throws {
        let api = try EtcdFixture()
        try await api.put("/a/b/c", "value=x")
        try await api.delete("/a/b/c")
        #expect(keys(try await api.get("/a?recursive=true")) == ["/a", "/a/b"])
        try put(api, "/a/b", "file")
        #expect(try await api.get("/a/b").text.contains("\"value\":\"file\""))
        #expect(keys(try await api.get("/a?recursive=true")) == ["/a", "/a/b"])
        #expect(keys(try await api.get("/a")) == ["/a", "/a/b"])
        #expect(try await api.put("/a/b/d", "value=x").text.contains("\"errorCode\":104"))
        #expect(try await api.delete("/a/b").status == 200)
    }

    @Test func directoriesKeepTheIndexOfTheirFirstKey() async throws {
        let api = try EtcdFixture()
        try put(api, "/a/z", "first")
        try await api.put("/a/b/x", "value=2")
        try await api.put("/a/a", "value=3")
        try await api.delete("/a/z")
        try await api.delete("/a/b/x")
        let listing = try await api.get("/?recursive=true").text
        #expect(listing.contains("\"key\":\"/a/b\",\"dir\":true,\"modifiedIndex\":3,\"createdIndex\":3}"))
        #expect(listing.hasSuffix("\"modifiedIndex\":2,\"createdIndex\":2}]}}\n"))
    }

    @Test(arguments: [255, 256, 257, 600])
    func longListingsArePagedWhole(_ count: Int) async throws {
        let api = try EtcdFixture()
        for number in 0..<count { try put(api, "/many/\(1000 + number)") }
        for number in 0..<count { try put(api, "/many/d\(number % 3)/\(number)") }
        try put(api, "/many/e")
        let listed = keys(try await api.get("/many"))
        #expect(listed.count == count + 5)
        #expect(listed.suffix(4) == ["/many/d0", "/many/d1", "/many/d2", "/many/e"])
        #expect(Set(listed).count == listed.count)
        #expect(keys(try await api.get("/many?recursive=true")).count == 2 * count + 5)
    }

    @Test func httpRegistrationsHaveAKey() async throws {
        let api = try EtcdFixture()
        let registration = Registration(
            host: .ipv4(0x0A00_0001), port: 80,
            instance: InstanceAttributes(service: "web", id: "i1", endpointType: "tcp", endpoint: "10.0.0.1:80"))
        let key = api.registry.layout.primaryKey(service: "web", id: "i1")
        _ = try api.registry.apply([
            .put(namespace: .default, key: key, value: .registration(registration), lease: .own(milliseconds: 30_000))
        ])
        let path = String(decoding: key, as: UTF8.self)
        let read = try await api.get(path).text
        #expect(read.contains("\\\"host\\\":\\\"10.0.0.1\\\""))
        #expect(read.contains("\"ttl\":30,"))
        // A refresh sets the TTL and keeps the entry a registration.
        #expect(try await api.put(path, "refresh=true&ttl=60&prevExist=true").status == 200)
        let refreshed = try #require(api.registry.entry(namespace: .default, key: key))
        #expect(refreshed.storedValue == nil)
        #expect(refreshed.registration?.instance?.id == "i1")
        #expect(try await api.get(path).text.contains("\"ttl\":60,"))
    }

    @Test func anEqualPutIsAHeartbeat() async throws {
        let api = try EtcdFixture()
        try await api.put("/a", "value=x&ttl=10")
        let before = try #require(api.registry.entry(namespace: .default, key: Array("/a".utf8)))
        api.wait(milliseconds: 9500)
        #expect(try await api.get("/a").text.contains("\"ttl\":1,"))
        try await api.put("/a", "value=x&ttl=10")
        api.wait(milliseconds: 9500)
        let after = try #require(api.registry.entry(namespace: .default, key: Array("/a".utf8)))
        #expect(after.version == before.version)
        #expect(after.modRevision == before.modRevision + 1)
        api.wait(milliseconds: 500)
        #expect(try await api.get("/a").status == 404)
    }

    @Test func expirationIsFixedAndTheTTLIsRoundedUp() async throws {
        let api = try EtcdFixture()
        api.wait(milliseconds: 120)
        try await api.put("/a", "value=x&ttl=2")
        let first = try await api.get("/a").text
        #expect(first.contains("\"expiration\":\"2023-11-14T22:30:02.12Z\",\"ttl\":2,"))
        for (wait, left) in [(Int64(1), 2), (998, 2), (1, 1), (999, 1)] {
            api.wait(milliseconds: wait)
            #expect(try await api.get("/a").text == first.replacing("\"ttl\":2", with: "\"ttl\":\(left)"))
        }
    }

    // MARK: Memory

    @Test func rememberedDirectoriesAreBounded() async throws {
        let api = try EtcdFixture(rememberedDirectories: 8)
        try await api.put("/live/a/b/x", "value=1")
        for number in 0..<100 {
            try await api.put("/gone/\(number)/x", "value=1")
            try await api.delete("/gone/\(number)/x")
        }
        let counters = api.handler.counters
        #expect(counters.rememberedDirectories <= 8)
        #expect(counters.treeForgotten > 0)
        // Directories with keys keep their index. Dropped ones disappear with their last key.
        #expect(try await api.get("/live/a/b").text.contains("\"createdIndex\":2}}"))
        #expect(try await api.get("/gone/5").status == 404)
    }

    @Test func aFullMemoryOfLiveDirectoriesForgetsNewOnes() async throws {
        let api = try EtcdFixture(rememberedDirectories: 4)
        for number in 0..<20 { try await api.put("/d\(number)/x", "value=1") }
        #expect(api.handler.counters.rememberedDirectories == 4)
        #expect(api.handler.counters.treeForgotten == 16)
        #expect(keys(try await api.get("/")).count == 20)
    }

    @Test func preservedCreatedIndicesAreBounded() async throws {
        let api = try EtcdFixture(rememberedDirectories: 4)
        for number in 0..<20 {
            try await api.put("/\(number)", "value=1")
            try await api.put("/\(number)", "value=2&prevExist=true")
        }
        #expect(api.handler.counters.rememberedCreations == 4)
        #expect(try await api.get("/0").text.contains("\"modifiedIndex\":3,\"createdIndex\":2}"))
        #expect(try await api.get("/19").text.contains("\"modifiedIndex\":41,\"createdIndex\":41}"))
        for number in 0..<4 { try await api.put("/\(number)", "value=3") }
        #expect(api.handler.counters.rememberedCreations == 0)
    }

    @Test func createdIndicesOfExpiredKeysDoNotAccumulate() async throws {
        let api = try EtcdFixture()
        try await api.put("/permanent", "value=1")
        try await api.put("/permanent", "value=2&prevExist=true")
        for number in 0..<200 {
            try await api.put("/\(number)", "value=1&ttl=1")
            try await api.put("/\(number)", "ttl=1&refresh=true&prevExist=true")
            api.wait(milliseconds: 2_000)
        }
        #expect((1...64).contains(api.handler.counters.rememberedCreations))
        #expect(try await api.get("/permanent").text.contains("\"modifiedIndex\":3,\"createdIndex\":2}"))
    }

    // MARK: HTTP handler

    @Test(arguments: [
        "/v2/stats", "/v2/machines/", "/v2/auth", "/v2/version", "/v3alpha/kv/range", "/v3",
    ])
    func unknownRoutesAreNotFound(_ path: String) async throws {
        let answer = try await EtcdFixture().send("GET", path)
        #expect(answer.status == 404)
        #expect(answer.text == "404 page not found\n")
    }

    @Test func bodiesOverTheLimit() async throws {
        let api = try EtcdFixture()
        let size = EtcdHTTPHandler.maxBodyBytes
        let value = "value=" + String(repeating: "x", count: size - 6)
        #expect(try await api.put("/big", value).status == 201)
        let refused = try await api.put("/big", value + "x")
        #expect(refused.status == 413)
        #expect(refused.text.contains("\"errorCode\":602"))
    }

    @Test func keysOverTheLimit() async throws {
        let answer = try await EtcdFixture().put("/" + String(repeating: "k", count: 5000), "value=x")
        #expect(answer.status == 413)
        #expect(answer.text.contains("\"cause\":\"key_bytes: 5001, at most "))
    }

    @Test func healthFollowsTheServer() async throws {
        let answer = try await EtcdFixture(isServing: { false }).send("GET", "/health")
        #expect(answer.status == 503)
        #expect(answer.text == "{\"health\":\"false\"}")
    }

    @Test func outcomesAreCountedByMethod() async throws {
        let api = try EtcdFixture()
        try await api.put("/a", "value=1")
        try await api.get("/a")
        try await api.get("/b")
        try await api.send("PROPFIND", "/v2/keys/a")
        let requests = api.handler.counters.requests
        #expect(requests["PUT"]?.served == 1)
        #expect(requests["GET"]?.served == 1)
        #expect(requests["GET"]?.refused == 1)
        #expect(requests["OTHER"]?.refused == 1)
    }

    /// With concurrent writers, no increment is lost and every append gets a unique name.
    @Test func concurrentWritersAreSerialized() async throws {
        let api = try EtcdFixture()
        try await api.put("/n", "value=0")
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<8 {
                group.addTask {
                    for _ in 0..<25 {
                        try await api.send("POST", "/v2/keys/q?value=x")
                        while true {
                            let old = try required(try await api.get("/n").text.firstMatch(of: /"value":"(\d+)"/)?.1)
                            let next = (Int(old) ?? 0) + 1
                            if try await api.put("/n", "value=\(next)&prevValue=\(old)").status == 200 { break }
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try await api.get("/n").text.contains("\"value\":\"200\""))
        #expect(keys(try await api.get("/q")).count == 201)
    }
}
