import JSON
import RegdnsTestKit
import Testing

@testable import EtcdAPI

/// Tests the text formats that clients compare or parse: JSON strings, forms and paths.
struct TextTests {
    @Test(arguments: [
        ([0x61, 0x22, 0x5C, 0x2F, 0x08, 0x1F, 0x7F], "\"a\\\"\\\\/\\u0008\\u001f\u{7F}\""),
        ([0xC3, 0xA9, 0xE2, 0x82, 0xAC, 0xF0, 0x9F, 0x98, 0x80], "\"é€😀\""),
        ([0xE2, 0x80, 0xA7, 0xE2, 0x80, 0xA8, 0xE2, 0x80, 0xA9], "\"\u{2027}\\u2028\\u2029\""),
        // Overlong, surrogate, beyond U+10FFFF, truncated, lone continuation byte.
        ([0xC0, 0x80], "\"\\ufffd\\ufffd\""),
        ([0xED, 0xA0, 0x80], "\"\\ufffd\\ufffd\\ufffd\""),
        ([0xF4, 0x90, 0x80, 0x80], "\"\\ufffd\\ufffd\\ufffd\\ufffd\""),
        ([0xF0, 0x9F, 0x98], "\"\\ufffd\\ufffd\\ufffd\""),
        ([0x80, 0x41], "\"\\ufffdA\""),
        ([], "\"\""),
    ])
    func jsonStrings(_ bytes: [UInt8], _ expected: String) {
        var json = JSONWriter(controlEscapes: .numeric)
        json.string(bytes: bytes)
        #expect(String(decoding: json.bytes, as: UTF8.self) == expected)
    }

    /// An external cluster can expire a key while this node's clock still shows time left.
    @Test(arguments: [(KeyspaceEvent.Action.expire, false), (.delete, true)])
    func anExpiredNodeHasNoTTL(_ action: KeyspaceEvent.Action, _ isShown: Bool) {
        let node = KeyspaceNode(
            key: Array("/k".utf8), kind: .file(value: [0x31]),
            expiry: KeyspaceExpiry(expiresAt: 0, millisecondsLeft: 200),
            modifiedIndex: 1, createdIndex: 1)
        let event = KeyspaceEvent(action: action, node: node.removed, previous: node, index: 2)
        #expect(String(decoding: event.json(), as: UTF8.self).contains("\"ttl\":1") == isShown)
    }

    @Test(arguments: [
        ("/a", true), ("/a/b.c", true), ("/...", true), ("/.a/..b", true), ("", false), ("/", false), ("a", false),
        ("/a/", false), ("//a", false), ("/.", false), ("/a/../b", false), ("/a/.", false),
    ])
    func pathsWithANode(_ key: String, _ isPath: Bool) { #expect(EventHistory.isPath(Array(key.utf8)) == isPath) }

    @Test(arguments: [
        ("", ""), ("/", "/"), ("/a", "/a"), ("/a/", "/a/"), ("//a", "/a"), ("/a//", "/a/"), ("/./a", "/a"),
        ("/a/../b", "/b"), ("/a/..", "/"), ("/..", "/"), ("/../../x", "/x"), ("/a/.", "/a"), ("/a/...", "/a/..."),
        ("/.a/..b", "/.a/..b"), ("/a%2F%2e%2e/b", "/b"), ("/a/%2e%2e/%2e%2e/%2e%2e", "/"),
    ])
    func cleanPaths(_ target: String, _ clean: String) throws {
        let target = try #require(RequestTarget("http://host" + target + "?x=//.."))
        #expect(String(decoding: target.cleanPath, as: UTF8.self) == (clean.isEmpty ? "/" : clean))
        #expect(target.query.elementsEqual("x=//..".utf8))
    }

    @Test(arguments: ["", "*", "a", "ftp://x/y", "/%", "/%4", "/%zz", "/a%"])
    func invalidTargetsAreRejected(_ target: String) {
        #expect(RequestTarget(target) == nil)
    }

    @Test(arguments: [
        ("application/x-www-form-urlencoded", true), ("Application/X-WWW-Form-Urlencoded ; a=b", true),
        ("\tapplication/x-www-form-urlencoded\t;", true), ("application/x-www-form-urlencodedx", false),
        ("text/plain", false), ("", false), ("form", false), ("multipart/form-data; boundary=x", false),
    ])
    func contentTypes(_ type: String, _ isForm: Bool) throws {
        #expect(try FormValues.isForm(contentType: type) == isForm)
    }

    /// Request parsing must accept arbitrary bytes. The input is seeded so that failures are reproducible.
    @Test(arguments: 0..<64 * SeededRandom.effort)
    func anyBytesAreRead(seed: Int) async throws {
        var random = SeededRandom(seed: UInt64(seed))
        let api = try EtcdFixture()
        for _ in 0..<64 {
            let noise = random.bytes(upTo: 48, of: Array("%+&=;/.?_aZ0\u{0}\u{FF}".utf8) + [0xFF, 0xC3])
            _ = try? FormValues(form: noise[...], query: noise[...])
            _ = try? FormValues.isForm(contentType: String(decoding: noise, as: UTF8.self))
            let target =
                "/v2/keys/" + String(decoding: random.bytes(upTo: 32, of: Array("%2FaA/.?_&=".utf8)), as: UTF8.self)
            let method = ["PUT", "GET", "DELETE", "POST", "HEAD"][random.below(5)]
            let answer = try await api.send(method, target, body: noise, fields: formFields)
            #expect((200..<500).contains(answer.status))
        }
    }
}
