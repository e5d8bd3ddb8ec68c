import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests explicitly created directories and their TTLs.
struct DirectoryTests {
    private func putDirectory(_ api: EtcdFixture, _ path: String, _ form: String = "") async throws
        -> EtcdFixture.Answer
    {
        try await api.put(path, "dir=true" + form)
    }

    @Test func aDirectoryIsPutOnceAndDeleted() async throws {
        let api = try EtcdFixture()
        let made = try await putDirectory(api, "/d/e")
        #expect(made.status == 201)
        #expect(
            made.text == "{\"action\":\"set\",\"node\":{\"key\":\"/d/e\",\"dir\":true,\"modifiedIndex\":2,"
                + "\"createdIndex\":2}}\n")
        let again = try await putDirectory(api, "/d/e")
        #expect(again.status == 403)
        #expect(again.text.contains("\"errorCode\":102"))
        #expect(try await api.delete("/d/e").status == 403)
        let deleted = try await api.delete("/d/e?dir=true")
        #expect(deleted.fields["x-etcd-index"] == "3")
        #expect(try await api.get("/d/e").status == 404)
        // The parent was created implicitly, and deleting it also advances the index.
        #expect(try await api.delete("/d?dir=true").fields["x-etcd-index"] == "4")
        #expect(try await api.get("/d").status == 404)
        #expect(
            api.registry.range(namespace: Namespace.default.with(.directories), lower: [], upper: nil).entries.isEmpty)
    }

    @Test func aDirectoryReplacesAKey() async throws {
        let api = try EtcdFixture()
        try await api.put("/f", "value=x")
        let made = try await putDirectory(api, "/f")
        #expect(made.status == 200)
        #expect(
            made.text.hasSuffix(
                ",\"prevNode\":{\"key\":\"/f\",\"value\":\"x\",\"modifiedIndex\":2,\"createdIndex\":2}}\n"))
        #expect(try await api.put("/f/a", "value=1").status == 201)
        #expect(try await putDirectory(api, "/f/a/b").text.contains("\"errorCode\":104"))
    }

    @Test func markersAreHiddenFromOtherAPIs() async throws {
        let api = try EtcdFixture()
        _ = try await putDirectory(api, "/skydns/local/skydns/web", "&ttl=5")
        #expect(api.registry.range(namespace: .default, lower: [], upper: nil).entries.isEmpty)
        #expect(api.registry.counts().instances == 0)
        #expect(api.registry.skippedValues().isEmpty)
        #expect(
            api.registry.entry(
                namespace: Namespace.default.with(.directories), key: Array("dir/skydns/local/skydns/web".utf8))
                != nil)
    }

    @Test func expiryRemovesTheContentsInOneIndex() async throws {
        let api = try EtcdFixture()
        _ = try await putDirectory(api, "/d/t", "&ttl=2")
        try await api.put("/d/t/a", "value=1")
        try await api.put("/d/t/b/c", "value=1&ttl=100")
        _ = try await putDirectory(api, "/d/t/e", "&ttl=50")
        api.wait(milliseconds: 1999)
        #expect(try await api.get("/d/t/a").status == 200)
        #expect(try await api.get("/d/t").text.contains("\"ttl\":1,"))
        let events = try await api.watch("/d", "&recursive=true")
        let below = try await api.watch("/d/t/b/c")
        api.wait(milliseconds: 1)
        for path in ["/d/t", "/d/t/a", "/d/t/b/c", "/d/t/e"] { #expect(try await api.get(path).status == 404) }
        #expect(try await api.get("/d").fields["x-etcd-index"] == "6")
        let line = String(decoding: try required(await events.next()), as: UTF8.self)
        #expect(
            line == "{\"action\":\"expire\",\"node\":{\"key\":\"/d/t\",\"dir\":true,\"modifiedIndex\":6,"
                + "\"createdIndex\":2},\"prevNode\":{\"key\":\"/d/t\",\"dir\":true,"
                + "\"expiration\":\"2023-11-14T22:30:02Z\",\"modifiedIndex\":2,\"createdIndex\":2}}\n")
        #expect(await below.next().map { String(decoding: $0, as: UTF8.self) } == line)
        // Nothing below it expires a second time.
        api.wait(milliseconds: 200_000)
        #expect(api.registry.revision == 6)
    }

    @Test func anUpdateSetsOrRemovesTheTTL() async throws {
        let api = try EtcdFixture()
        _ = try await putDirectory(api, "/d", "&ttl=2")
        let longer = try await api.put("/d", "dir=true&prevExist=true&ttl=10")
        #expect(longer.text.contains("\"action\":\"update\""))
        #expect(longer.text.contains("\"ttl\":10,\"modifiedIndex\":3,\"createdIndex\":2}"))
        // As in etcd, a later read shows the old modifiedIndex.
        #expect(try await api.get("/d").text.contains("\"ttl\":10,\"modifiedIndex\":2,\"createdIndex\":2}"))
        api.wait(milliseconds: 5000)
        try await api.put("/d", "dir=true&prevExist=true&ttl=10&refresh=true")
        api.wait(milliseconds: 9999)
        #expect(try await api.get("/d").status == 200)
        try await api.put("/d", "prevExist=true")
        api.wait(milliseconds: 100_000)
        #expect(try await api.get("/d").status == 200)
        #expect(!(try await api.get("/d").text.contains("ttl")))
        #expect(try await api.put("/d", "prevExist=true&value=x").text.contains("\"errorCode\":102"))
    }

    @Test func anImplicitDirectoryCanGetATTL() async throws {
        let api = try EtcdFixture()
        try await api.put("/d/a", "value=1")
        #expect(try await api.put("/d", "prevExist=true&ttl=3").status == 200)
        api.wait(milliseconds: 3000)
        #expect(try await api.get("/d").status == 404)
    }

    @Test func directoriesExpireInDeadlineOrder() async throws {
        let api = try EtcdFixture()
        for (name, ttl) in [("c", 3), ("a", 1), ("b", 2), ("z", 0)] {
            _ = try await putDirectory(api, "/\(name)", "&ttl=\(ttl)")
        }
        let events = try await api.watch("/", "&recursive=true&stream=true")
        api.wait(milliseconds: 60_000)
        for name in ["z", "a", "b", "c"] {
            #expect(try WatchTests.summary(await events.next()) == "expire /\(name)")
        }
    }

    @Test func deletedDirectoriesDoNotExpireLater() async throws {
        let api = try EtcdFixture()
        _ = try await putDirectory(api, "/d/e", "&ttl=2")
        try await api.delete("/d?recursive=true")
        try await api.put("/d/e/k", "value=1")
        api.wait(milliseconds: 5000)
        #expect(try await api.get("/d/e/k").status == 200)
    }

    @Test func posts() async throws {
        let api = try EtcdFixture()
        let name = "/q/00000000000000000002"
        #expect(
            try await api.send("POST", "/v2/keys/q?dir=true&ttl=5").text.contains("\"key\":\"\(name)\",\"dir\":true"))
        #expect(try await api.put(name + "/a", "value=1").status == 201)
        api.wait(milliseconds: 5000)
        #expect(try await api.get(name).status == 404)
        #expect(try await api.get("/q").status == 200)
    }

    @Test func comparisonsAreForKeys() async throws {
        let api = try EtcdFixture()
        _ = try await putDirectory(api, "/d")
        for query in ["prevIndex=2", "prevValue=x", "prevIndex=2&dir=true", "prevIndex=2&prevExist=true"] {
            #expect(try await api.send("PUT", "/v2/keys/d?\(query)").text.contains("\"errorCode\":102"))
        }
        #expect(try await api.send("DELETE", "/v2/keys/d?prevIndex=2").text.contains("\"errorCode\":102"))
        let root = try await api.send("DELETE", "/v2/keys/?prevIndex=2")
        #expect(root.text == "{\"errorCode\":102,\"message\":\"Not a file\",\"index\":2}\n")
    }

    @Test func explicitDirectoriesAreNeverForgottenAndBounded() async throws {
        let api = try EtcdFixture(rememberedDirectories: 4)
        for number in 0..<4 { #expect(try await putDirectory(api, "/\(number)").status == 201) }
        let refused = try await putDirectory(api, "/4")
        #expect(refused.status == 507)
        #expect(refused.text.contains("\"cause\":\"directories: at most 4\""))
        for number in 0..<20 { try await api.put("/x\(number)/k", "value=1") }
        for number in 0..<4 { #expect(try await api.get("/\(number)").status == 200) }
        try await api.delete("/0?dir=true")
        #expect(try await putDirectory(api, "/4").status == 201)
    }

    /// A second key space over the same store simulates a restart from persisted entries.
    @Test func markersBringDirectoriesBack() async throws {
        let api = try EtcdFixture()
        _ = try await putDirectory(api, "/a/b")
        _ = try await putDirectory(api, "/t", "&ttl=5")
        try await api.put("/t/k", "value=1")
        let again = Keyspace(registry: api.registry, numbers: api.keyspace.numbers, clock: api.clock.registryClock)
        let nodes = again.list([], recursive: true).map { String(decoding: $0.key, as: UTF8.self) }
        #expect(nodes == ["/a", "/t"])
        #expect(again.find(Array("/a/b".utf8)) != nil)
        api.clock.advance(milliseconds: 5000)
        again.expireDirectories()
        #expect(api.registry.entry(namespace: .default, key: Array("/t/k".utf8)) == nil)
    }

    @Test("A directory that another node creates during the planning of a write is not created again")
    func lateMarker() throws {
        let api = try EtcdFixture()
        let (path, write) = (Array("/one".utf8), KeyspaceWrite(value: [], directory: true))
        _ = try api.keyspace.write(.create(path, write))
        for action in [KeyspaceEvent.Action.create, .set] {
            let planned = try api.keyspace.putDirectory(path, write, V2WriteContext(action: action, key: path))
            #expect(throws: RegistryError.self) { try api.registry.apply(planned.intents) }
        }
    }
}
