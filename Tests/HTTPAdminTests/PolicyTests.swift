import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

@Suite("Routing policies in the HTTP API")
struct PolicyTests {
    @Test("A policy is set, read in any case, sent back and deleted")
    func lifecycle() async throws {
        let fixture = try APIFixture()
        let policy = #"{"service":"a/b","fail_open":50,"weighted":true}"#
        let body = #"{"weighted":true,"failover":false,"fail_open":50}"#
        #expect(await fixture.sendRequest(.put, "/api/v1/policies/A%2Fb", body).text == policy)
        #expect(await fixture.sendRequest(.get, "/api/v1/policies/a%2FB").text == policy)
        #expect(await fixture.sendRequest(.put, "/api/v1/policies/a%2Fb", policy).text == policy)
        #expect(await fixture.sendRequest(.get, "/api/v1/policies").text == #"{"policies":[\#(policy)]}"#)
        #expect(await fixture.sendRequest(.delete, "/api/v1/policies/a%2Fb").status == .ok)
        #expect(await fixture.sendRequest(.delete, "/api/v1/policies/a%2Fb").status == .notFound)
        #expect(await fixture.sendRequest(.get, "/api/v1/policies/a%2Fb").status == .notFound)
    }

    @Test(
        "An invalid policy is rejected with the field",
        arguments: [
            ("null", "body"), ("[]", "body"), (#"{"max_answers":0}"#, "max_answers"), (#"{"weight":true}"#, "weight"),
            (#"{"fail_open":101}"#, "fail_open"), (#"{"service":"db"}"#, "does not match"),
        ])
    func invalid(body: String, detail: String) async throws {
        let response = try await APIFixture().sendRequest(.put, "/api/v1/policies/web", body)
        #expect(response.status == .badRequest && response.text.contains(detail), "\(response.text)")
    }

    @Test("A full namespace can still replace its policies", arguments: [(-1, 3), (2, 2)])
    func limit(capacity: Int, count: Int) async throws {
        var limits = RegistryLimits()
        limits.namespaceCapacity = capacity
        let fixture = try APIFixture(limits: limits)
        for index in 0...count {
            let status = await fixture.sendRequest(.put, "/api/v1/policies/s\(index)", #"{"weighted":true}"#).status
            #expect(status == (index < count ? .ok : .forbidden))
        }
        #expect(await fixture.sendRequest(.put, "/api/v1/policies/s0", #"{"failover":true}"#).status == .ok)
    }
}
