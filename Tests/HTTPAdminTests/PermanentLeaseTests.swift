import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

@Suite("Permanent registrations")
struct PermanentLeaseTests {
    @Test("An instance with lease never does not expire and is shown without a ttl", arguments: ["", #","ttl":30"#])
    func never(more: String) async throws {
        let fixture = try APIFixture()
        let answer = await fixture.sendRequest(
            .post, "/api/v1/instances", APIFixture.body("web", "a:1", #","lease":"never""# + more))
        #expect(answer.status == .created)
        #expect(!answer.text.contains(#""ttl":"#))
        let id = try #require(JSONValue.parse(answer.bytes).member("id")?.stringValue)
        fixture.clock.advance(milliseconds: 86_400_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids() == [id])
        #expect(await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat").status == .ok)
        // Registering again without `never` restores the lease.
        _ = try await fixture.register("web", "a:1")
        fixture.clock.advance(milliseconds: 31_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids() == [])
    }

    @Test(
        "The lease field gives a number of seconds or a duration, unless ttl is set",
        arguments: [
            (#""lease":45"#, 45), (#""lease":45,"ttl":45"#, 45), (#""lease":45,"ttl":0"#, 45),
            (#""lease":0,"ttl":45"#, 45), (#""lease":null,"ttl":45"#, 45), (#""lease":"","ttl":45"#, 45),
            (#""lease":20,"ttl":45"#, 45), (#""lease":"x","ttl":45"#, 45), (#""lease":{"a":1}"#, 30),
            (#""lease":"1m30s""#, 90), (#""lease":0"#, 30), (#""lease":1"#, 10), (#""lease":4294967295"#, 600),
        ] as [(String, Int64)])
    func numeric(fields: String, seconds: Int64) async throws {
        let fixture = try APIFixture()
        let answer = await fixture.sendRequest(.post, "/api/v1/instances", APIFixture.body("web", "a:1", "," + fields))
        #expect(try JSONValue.parse(answer.bytes).member("ttl")?.int64Value == seconds, "\(answer.text)")
        fixture.clock.advance(milliseconds: seconds * 1_000 - 1_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids().count == 1)
        fixture.clock.advance(milliseconds: 2_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids() == [])
    }

    @Test(
        "A lease that is not a whole number of seconds is rejected",
        arguments: [#""1500ms""#, #""Never""#, "-1", "1.5", "4294967296"])
    func invalid(lease: String) async throws {
        let fixture = try APIFixture()
        let answer = await fixture.sendRequest(
            .post, "/api/v1/instances", APIFixture.body("web", "a:1", #","lease":\#(lease)"#))
        #expect(answer.status == .badRequest && answer.text.contains(#""detail":"lease: "#), "\(answer.text)")
        #expect(try await fixture.ids() == [])
    }
}
