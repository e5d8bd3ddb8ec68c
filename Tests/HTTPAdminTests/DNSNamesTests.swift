import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

/// The DNS fields in HTTP API responses, with a fake name lookup.
struct DNSNamesTests {
    private func fixture() throws -> APIFixture {
        try APIFixture(
            names: DNSNames(
                ofEntry: { entry in
                    guard entry.registration?.isAnswered == true, let service = entry.indexedService else { return [] }
                    return [Self.name(service), "one." + Self.name(service)]
                },
                ofService: { name, _ in [Self.name(name)] }))
    }

    private static func name(_ service: String) -> String {
        service.lowercased().replacing(".", with: "-") + ".example"
    }

    @Test(
        "A registration response reports when the instance does not resolve or has unexpected names",
        arguments: [
            ("web.api", "10.0.0.8:8000", #""dns":true,"dns_names":["web-api.example","one.web-api.example"]}"#),
            (
                "web", "10.0.0.8:abc",
                #""dns":false,"dns_reason":"endpoint value: \"abc\" is not a valid port (0 to 65535)","#
            ),
            ("web", "10.0.0.300:80", #""dns":false,"dns_reason":"endpoint value: \"10.0.0.300\" is neither"#),
            ("web", ":8000", #""dns":false,"dns_reason":"endpoint value: "#),
        ])
    func registration(service: String, endpoint: String, words: String) async throws {
        let fixture = try fixture()
        let answer = await fixture.sendRequest(.post, "/api/v1/instances", APIFixture.body(service, endpoint))
        #expect(answer.status == .created)
        #expect(answer.text.contains(words), "\(answer.text)")
        #expect(answer.text.hasSuffix(#""dns_names":[]}"#) == words.contains("false"))
    }

    @Test("An instance that resolves under its service name is shown without DNS fields, as in Amalgam8")
    func expected() async throws {
        let fixture = try fixture()
        let answer = await fixture.sendRequest(.post, "/api/v1/instances", APIFixture.body("Web", "10.0.0.8:80"))
        #expect(answer.status == .created && !answer.text.contains(#""dns"#), "\(answer.text)")
        for path in ["instances", "services", "services/Web"] {
            #expect(await !fixture.sendRequest(.get, "/api/v1/" + path).text.contains("dns"), "\(path)")
        }
        #expect(await fixture.sendRequest(.get, "/api/v1/instances?fields=dns_names").text.contains(#""dns_names":["#))
    }

    @Test("Unexpected DNS names appear in every instance and service response")
    func everywhere() async throws {
        let fixture = try fixture()
        let id = try await fixture.register("web.api", "10.0.0.8:80")
        let names = #""dns_names":["web-api.example","one.web-api.example"]"#
        for path in ["instances", "instances/\(id)", "services/web.api", "instances?fields=dns_names"] {
            #expect(await fixture.sendRequest(.get, "/api/v1/" + path).text.contains(names), "\(path)")
        }
        #expect(await !fixture.sendRequest(.get, "/api/v1/instances?fields=ttl").text.contains("dns"))
        let services = await fixture.sendRequest(.get, "/api/v1/services").text
        #expect(services == #"{"services":["web.api"],"dns_names":{"web.api":["web-api.example"]}}"#)
        let update = await fixture.sendRequest(
            .put, "/api/v1/instances/\(id)", APIFixture.body("web", "nowhere at all"))
        #expect(update.text.contains(#""dns":false"#))
    }
}
