import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import EurekaAPI
@testable import HTTPServer

@Suite("Renewals on the event loop")
struct RenewalFastPathTests {
    private static let path = "/eureka/apps/WEB/i1"
    private let fixture: EurekaFixture

    init() async throws {
        fixture = try EurekaFixture()
        try await fixture.register("WEB", "i1", #","lastDirtyTimestamp":"500""#)
    }

    /// Whether a renewal succeeds without a task.
    private func isImmediate(_ target: String = path) -> Bool {
        let call = HTTPCall(method: .put, target: target)
        guard case .now(let response) = fixture.router.plan(call).response(to: call) else { return false }
        return response.status == .ok
    }

    private func lastRenewal() async throws -> Int64 {
        try #require(
            await fixture.instance("WEB", "i1")?.member("leaseInfo")?.member("lastRenewalTimestamp")?.int64Value)
    }

    @Test(arguments: [path, path + "?status=UP&lastDirtyTimestamp=500", "/api/eureka//v2/apps/WEB/i1"])
    func renewalChangesOnlyItsTimestamp(_ target: String) async throws {
        let (revision, before) = (fixture.registry.revision, try await lastRenewal())
        fixture.clock.advance(milliseconds: 5_000)
        #expect(isImmediate(target))
        #expect(try await lastRenewal() == before + 5_000)
        #expect(fixture.registry.revision == revision)
    }

    @Test(arguments: [path + "?lastDirtyTimestamp=501", path + "?lastDirtyTimestamp=x", "/eureka/apps/WEB/i2"])
    func failuresAreLeftToTheHandler(_ target: String) { #expect(!isImmediate(target)) }

    @Test(arguments: [
        #"{"a":1,"T":5}"#, #"{"T":5}"#, #"{"a":{},"T":5,"b":"x,y"}"#, #"{"a":1,"T":5,"b":{"c":1,"T":6,"d":"{"}}"#,
        #"{"a":1, "T": 5}"#, #"{"a":1,"T":5,"b":",\"T\":6,"}"#,
    ])
    func storedTimestampIsFound(_ extra: String) {
        let instance = InstanceAttributes(
            service: "a", id: "b", endpointType: "tcp", endpoint: "h",
            extra: Array(extra.replacing("T", with: "lastDirtyTimestamp").utf8))
        #expect(StoredFields.lastDirty(of: instance) == 5)
    }

    @Test func instanceMustJoinALowercaseServiceFirst() async throws {
        try await fixture.register("web", "i2")
        #expect(await fixture.send(.put, Self.path).status == .notFound)
        try await fixture.register("WEB", "i1")
        #expect(isImmediate())
    }

    @Test(arguments: ["web", "db"]) func scopeApplies(_ service: String) {
        let scope = TokenScope(services: [service], keyPrefixes: [], isReadOnly: false)
        let access = ScopedAccess(scope, in: .default, of: fixture.registry)
        #expect(ScopedAccess.$current.withValue(access) { isImmediate() } == (service == "web"))
    }
}
