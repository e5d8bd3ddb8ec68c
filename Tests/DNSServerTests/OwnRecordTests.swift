import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

/// `--subtree-answers false`
@Suite struct OwnRecordTests {
    private let server: ViewHarness

    init() throws { server = try ViewHarness { $0.subtreeAnswers = false } }

    private func put(_ path: String, _ number: Int, _ more: String = "") throws {
        try server.put("/skydns/local/skydns/" + path, #"{"host":"10.0.0.\#(number)"\#(more)}"#)
    }

    @Test func keysBelowANameDoNotAppearAtIt() throws {
        try put("site", 1)
        try put("site/www", 2)
        try put("east/db/primary", 3)
        #expect(try server.numbers("site") == [1] && server.numbers("www.site") == [2])
        #expect(try server.numbers("east") == [] && server.numbers("db.east") == [] && server.numbers("west") == nil)
        #expect(try server.sendQuery("db.east.skydns.local", .srv).answers.isEmpty)
        #expect(try server.numbers("*.db.east") == [3] && server.numbers("primary.any.east") == [3])
    }

    @Test func keysThatOnlyDistinguishRecordsBelongToTheirParent() throws {
        try put("machine/x1", 1)
        try put("machine/sub/x1", 2)
        try put("machine/sub/x2", 3)
        try put("machine/xen", 4)
        try put("machine/5f2c91aa", 5, #","targetstrip":1"#)
        try put("machine/node1:web:80", 6)
        #expect(try server.numbers("machine") == [1, 5, 6] && server.numbers("sub.machine") == [2, 3])
    }

    @Test func servicesAndTagsReturnTheirInstances() throws {
        try server.add("web", 1, tags: ["blue"])
        try server.add("web", 2)
        try server.add("api", 3, kubernetesNamespace: "shop")
        try put("web/admin", 4)
        for (name, numbers) in [("web", [1, 2]), ("blue", [1]), ("web.blue", [1]), ("api.shop", [3]), ("shop", [3])] {
            #expect(try server.numbers(name) == numbers, "\(name)")
        }
        #expect(try server.sendQuery("skydns.local", .a).answers.isEmpty)
    }

    @Test func aLargeSubtreeDoesNotTruncateTheResponse() throws {
        try put("site", 1)
        let value = Array(#"{"host":"10.0.0.2"}"#.utf8)
        try server.apply(
            (0..<4_200).map {
                let key = Array("/skydns/local/skydns/site/h\($0)".utf8)
                return .put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)
            })
        let response = try server.sendQuery("site.skydns.local", .a)
        #expect(response.numbers == [1] && !response.isTruncated)
    }

    @Test func aReloadInvalidatesCachedResponses() throws {
        try put("site/www", 2)
        for subtreeAnswers in [false, true, false] {
            var configuration = server.view.configuration
            configuration.subtreeAnswers = subtreeAnswers
            server.view.use(configuration)
            #expect(try server.numbers("site") == (subtreeAnswers ? [2] : []))
        }
    }
}
