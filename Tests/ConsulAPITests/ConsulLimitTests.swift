import JSON
import RegistryStore
import Testing

@testable import APISupport
@testable import ConsulAPI
@testable import HTTPServer

@Suite("Limits of the Consul API", .timeLimit(.minutes(1)))
struct ConsulLimitTests {
    @Test("Checks are counted before they are read", arguments: ["agent/service", "catalog"])
    func checkCount(route: String) async throws {
        let fixture = try ConsulFixture()
        let checks = Array(repeating: "{}", count: Check.countLimit + 1).joined(separator: ",")
        let name = route == "catalog" ? "Node" : "Name"
        let body = #"{"\#(name)":"web","Address":"10.1.0.1","Checks":[\#(checks)]}"#
        let response = await fixture.send(.put, "/v1/\(route)/register", body)
        #expect(response.status == .badRequest && response.text.hasPrefix("Too many checks"), "\(response.text)")
    }

    @Test("Checks for a service of the catalog are written together")
    func oneWrite() async throws {
        let fixture = try ConsulFixture()
        let node = #""Node":"far","Address":"10.1.0.1""#
        try await fixture.put("/v1/catalog/register", #"{\#(node),"Service":{"Service":"web"}}"#)
        let before = fixture.registry.revision
        let checks = ["a", "b", "a"].map { #"{"CheckID":"\#($0)","ServiceID":"web"}"# }.joined(separator: ",")
        try await fixture.put("/v1/catalog/register", #"{\#(node),"Checks":[\#(checks)]}"#)
        #expect(fixture.registry.revision == before + 1)
        #expect(try await fixture.json("/v1/health/checks/web").count == 2)
    }

    private static let lists = [
        "agent/services", "agent/checks", "agent/health/service/name/web", "catalog/services", "catalog/nodes",
        "catalog/service/web", "catalog/node/n1", "catalog/node-services/n1", "health/service/web",
        "health/service/web?near=_agent", "health/checks/web", "health/node/n1", "health/state/any", "kv/?recurse",
        "kv/?keys", "session/list",
    ]

    @Test("Lists stop at the response limit, except that values are streamed")
    func responseLimit() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web","Check":{"TTL":"30s","Status":"passing"}}"#)
        try await fixture.put("/v1/kv/a-long-key", "1")
        try await fixture.put("/v1/session/create")
        for list in Self.lists {
            // A server's limit never changes, so it does not apply again to a cached response.
            let response = await ResponseLimit.$bytes.withValue(5) { await fixture.send(.get, "/v1/\(list)") }
            #expect(await fixture.send(.get, "/v1/\(list)").status == .ok, "\(list)")
            if case .stream = response.body, list == "kv/?recurse" { continue }
            #expect(response.status == .badRequest && response.text.contains("request less"), "\(list)")
        }
    }

    @Test("Indentation counts towards the limit")
    func indentation() throws {
        let compact = Array(#"{"a":[1,{}],"b\",:[\\":[]}"#.utf8)
        let expected = #"""
            {
                "a": [
                    1,
                    {}
                ],
                "b\",:[\\": []
            }
            """#
        #expect(String(decoding: try PrettyJSON.indented(compact), as: UTF8.self) == expected)
        let limited = ResponseLimit.$bytes.withValue(expected.utf8.count - 1) { try? PrettyJSON.indented(compact) }
        #expect(limited == nil)
    }
}
