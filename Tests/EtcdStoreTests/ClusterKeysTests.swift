import RegistryStore
import Testing

@testable import EtcdStore

/// Tests the mapping between cluster keys and registry keys.
struct ClusterKeysTests {
    private static let other = Namespace("other")
    private let keys = ClusterKeyMapping(
        range: KeyRange(prefix: Array("/p/".utf8)),
        mappings: [
            MirrorKeyMapping(namespace: other, prefix: Array("dir/p/".utf8), storePrefix: Array("/p/_x/d/".utf8)),
            MirrorKeyMapping(namespace: other, prefix: Array("last".utf8), storePrefix: Array("/p/_x/last".utf8)),
        ])

    private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
    private func text(_ span: KeyRange) -> String {
        String(decoding: span.lower, as: UTF8.self) + " "
            + (span.upper.map { String(decoding: $0, as: UTF8.self) } ?? "end")
    }

    @Test(
        "Keys map in both directions",
        arguments: [
            ("/p/a", false, "/p/a"), ("/p/_x/d/a/b", true, "dir/p/a/b"), ("/p/_x/last", true, "last"),
            ("/p/_x/d/", true, "dir/p/"), ("/p/_x/e", false, "/p/_x/e"),
        ])
    func keys(remote: String, isOther: Bool, local: String) {
        let found = keys.local(bytes(remote))
        #expect(found.namespace == (isOther ? Self.other : .default))
        #expect(found.key == bytes(local))
        #expect(keys.remote(found.namespace, found.key) == bytes(remote))
    }

    @Test(
        "Unmappable keys have no cluster key",
        arguments: [
            (false, "/q/a"), (false, "/p/_x/d/a"), (false, "/p/_x/last"), (true, "dir/q/a"), (true, "dir/p"),
            (true, "other"),
        ])
    func unmappedKey(isOther: Bool, key: String) {
        #expect(keys.remote(isOther ? Self.other : .default, bytes(key)) == nil)
    }

    @Test(
        "A range covers only its own namespace's keys",
        arguments: [
            (false, "/p/a/", "/p/a0", ["/p/a/ /p/a0"]),
            (false, "/p/", "/p0", ["/p/ /p/_x/d/", "/p/_x/d0 /p/_x/last", "/p/_x/lasu /p0"]),
            (false, "", nil, ["/p/ /p/_x/d/", "/p/_x/d0 /p/_x/last", "/p/_x/lasu /p0"]),
            (false, "/p/_x/d/a", "/p/_x/d/b", []), (false, "/q", "/r", []),
            (true, "dir/p/a/", "dir/p/a0", ["/p/_x/d/a/ /p/_x/d/a0"]),
            (true, "dir/p/", "dir/p0", ["/p/_x/d/ /p/_x/d0"]), (true, "dir/q/", "dir/q0", []),
            (true, "dir/p/a", nil, ["/p/_x/d/a /p/_x/d0", "/p/_x/last /p/_x/lasu"]),
        ] as [(Bool, String, String?, [String])])
    func ranges(isOther: Bool, lower: String, upper: String?, remote: [String]) {
        let spans = keys.remote(
            isOther ? Self.other : .default, KeyRange(lower: bytes(lower), upper: upper.map(bytes)))
        #expect(spans.map(text) == remote)
    }
}
