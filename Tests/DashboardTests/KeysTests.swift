import HTTPServer
import RegistryStore
import Testing

@testable import Dashboard

extension DashboardFixture {
    fileprivate func put(_ key: String, _ value: [UInt8] = [0x31], in namespace: Namespace = .default) throws {
        _ = try registry.apply([
            .put(namespace: namespace, key: KeyText.unescape(key), value: .bytes(value), lease: .permanent)
        ])
    }
}

@Suite("Keys and values in the dashboard")
struct KeysTests {
    @Test(
        "Keys are listed by prefix and grouped into directories",
        arguments: [
            ("", "/app/ /apple /other/ plain"), ("/", "/app/ /apple /other/"), ("/app", "/app/ /apple"),
            ("/app/", "/app/ /app/a /app/db/ /app/z"), ("/app/db/", "/app/db/host /app/db/port"), ("/none", ""),
        ])
    func browsing(prefix: String, expected: String) async throws {
        let fixture = try DashboardFixture()
        for key in ["/app/", "/app/a", "/app/db/host", "/app/db/port", "/app/z", "/apple", "/other/x", "plain"] {
            try fixture.put(key)
        }
        #expect(await fixture.load("/ui/keys?prefix=" + prefix).rows.joined(separator: " ") == expected)
    }

    @Test("A large directory is one row, and its keys are paged")
    func paging() async throws {
        let fixture = try DashboardFixture()
        for number in 100..<400 { try fixture.put("/big/\(number)") }
        try fixture.put("/last")
        let top = await fixture.load("/ui/keys")
        #expect(top.rows == ["/big/", "/last"] && top.text.contains(">300 keys<") && top.text.contains(">301 keys<"))
        for (page, first) in [(1, 100), (2, 200), (3, 300), (99, 300)] {
            let rows = await fixture.load("/ui/keys?prefix=/big/&page=\(page)").rows
            #expect(rows == (first..<first + 100).map { "/big/\($0)" })
        }
    }

    @Test(
        "Every key has a text form that converts back",
        arguments: [
            (Array("/größe".utf8), "/größe"), ([0xff, 0x00, 0x61], #"\xff\x00a"#),
            (Array(#"\x41"#.utf8), #"\\x41"#),
            ([0xc3], #"\xc3"#), (Array("a\u{202e}".utf8), #"a\xe2\x80\xae"#),
        ] as [([UInt8], String)])
    func keyText(key: [UInt8], text: String) {
        #expect(KeyText.escape(key[...]) == text)
        #expect(KeyText.unescape(text) == key)
    }

    @Test("Markup in keys and values is escaped")
    func escaping() async throws {
        let fixture = try DashboardFixture()
        try fixture.put("/<img>/<img>", Array("<script>".utf8))
        for path in ["/ui/keys?prefix=/%3Cimg%3E/", "/ui/key?key=/%3Cimg%3E/%3Cimg%3E"] {
            let text = await fixture.load(path).text
            #expect(text.contains("&lt;script&gt;") && !text.contains("<script>") && !text.contains("<img"), "\(path)")
        }
    }

    @Test("A binary value is shown as a hex dump and downloads unchanged")
    func binary() async throws {
        let fixture = try DashboardFixture()
        try fixture.put(#"\xff"#, [0x00, 0xfe, 0x41])
        let list = await fixture.load("/ui/keys").text
        #expect(list.contains("binary data") && list.contains("/ui/key?key=%5Cxff"))
        #expect(await fixture.load("/ui/key?key=%5Cxff").text.contains("0000  00 fe 41"))
        let download = await fixture.load("/ui/key?key=%5Cxff&download=1")
        #expect(download.bytes == [0x00, 0xfe, 0x41] && download.headers[.contentType] == "application/octet-stream")
        #expect(download.headers[HeaderName("Content-Disposition")]?.hasPrefix("attachment") == true)
    }

    @Test("A large value is cut at a character boundary and downloads whole")
    func large() async throws {
        let fixture = try DashboardFixture()
        try fixture.put("big", Array(String(repeating: "€", count: 100_000).utf8))
        #expect(await fixture.load("/ui/keys").bytes.count < 10_000)
        let page = await fixture.load("/ui/key?key=big")
        #expect(page.text.contains("first 65,535 of 300,000 bytes") && page.bytes.count < 80_000)
        #expect(await fixture.load("/ui/key?key=big&download=1").bytes.count == 300_000)
    }

    @Test("A token reads only its namespace's keys, and no token reads internal records")
    func access() async throws {
        let fixture = try DashboardFixture(hasTenants: true)
        try fixture.put("a", in: Namespace("mine"))
        try fixture.put("b", in: Namespace("theirs"))
        let internalRecords = [Namespace("mine", .consul), Namespace("mine", .settings)]
        for namespace in internalRecords { try fixture.put("hidden", in: namespace) }
        #expect(await fixture.load("/ui/keys").status == .unauthorized)
        #expect(await fixture.load("/ui/keys?ns=theirs", token: "mine").rows == ["a"])
        #expect(await fixture.load("/ui/key?ns=theirs&key=b&download=1", token: "mine").status == .notFound)
        #expect(await fixture.load("/ui/keys?ns=theirs", token: "operator").rows == ["b"])
        #expect(await fixture.load("/ui/keys?ns=mine", token: "operator").rows == ["a"])
        for namespace in internalRecords {
            let name = URLText.encodePathSegment(namespace.text)
            #expect(await fixture.load("/ui/key?key=hidden&ns=\(name)", token: "operator").status == .notFound)
        }
    }

    @Test("The etcd cluster's keys are merged in, except under the prefix that holds other tenants")
    func externalKeys() throws {
        let (own, cluster) = (try DashboardFixture(), try DashboardFixture())
        try own.put("/skydns/own")
        for key in ["/app", "/skydns/_regdns/tenants/other/key", "/zoo"] { try cluster.put(key) }
        let keys = TenantKeys(own.registry, .default, external: cluster.registry)
        #expect(
            keys.items(.all, limit: 10).map { KeyText.escape($0.entry.key[...]) } == ["/app", "/skydns/own", "/zoo"])
        #expect(keys.count(.all) == 3)
    }
}
