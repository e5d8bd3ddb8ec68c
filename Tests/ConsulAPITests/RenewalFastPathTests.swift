import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import ConsulAPI
@testable import HTTPServer

@Suite("Renewals on the event loop")
struct RenewalFastPathTests {
    private static let pass = "/v1/agent/check/pass/service:web"
    private let fixture: ConsulFixture

    init() async throws {
        fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web","Check":{"TTL":"10s","Status":"passing","OutputMaxSize":8}}"#)
        try await fixture.put("/v1/agent/check/register", #"{"Name":"disk","TTL":"10s","Status":"passing"}"#)
    }

    /// Returns the response to a PUT request, or nil if it needs a task, which is then not run.
    private func immediate(_ target: String, _ body: String = "") -> HTTPResponse? {
        let call = HTTPCall(method: .put, target: target, body: Array(body.utf8))
        return if case .now(let response) = fixture.router.plan(call).response(to: call) { response } else { nil }
    }

    private func exists(_ key: [UInt8], afterSeconds seconds: Int64) -> Bool {
        fixture.clock.advance(milliseconds: seconds * 1000)
        _ = fixture.registry.expireDue()
        return fixture.registry.entry(namespace: Namespace.default.with(.consul), key: key) != nil
    }

    @Test(
        arguments: ["service:web", "disk"],
        [("pass", "", ""), ("warn", "?note=longer+than+eight", ""), ("update", "", #"{"Status":"passing"}"#)])
    func repeatedReportRestartsOnlyTheTTL(id: String, report: (route: String, query: String, body: String)) async throws
    {
        let target = "/v1/agent/check/\(report.route)/\(id)\(report.query)"
        let key = CheckHeartbeat.key(node: "n1", check: id)
        try await fixture.put(target, report.body)
        let revision = fixture.registry.revision
        #expect(exists(key, afterSeconds: 8))
        #expect(immediate(target, report.body)?.status == .ok)
        #expect(fixture.registry.revision == revision)
        #expect(exists(key, afterSeconds: 8))
        #expect(!exists(key, afterSeconds: 3))
        #expect(immediate(target, report.body) == nil)
    }

    @Test(arguments: ["pass/service:web?note=new", "warn/service:web", "fail/disk", "pass/none", "update/disk"])
    func otherReportsAreLeftToTheHandler(_ path: String) { #expect(immediate("/v1/agent/check/" + path) == nil) }

    /// The typed health has only the first 1,024 bytes of an output.
    @Test func longOutputsAreComparedInFull() async throws {
        try await fixture.register(#"{"Name":"web","Check":{"TTL":"10s"}}"#)
        let target = Self.pass + "?note=" + String(repeating: "a", count: 1024)
        try await fixture.put(target + "b")
        #expect(immediate(target + "b")?.status == .ok)
        #expect(immediate(target) == nil)
    }

    @Test func reportThatEndsAnAdoptionIsAWrite() async throws {
        try await fixture.api.changes.update(service: "n1:web", in: .default, cause: .health) { record, _ in
            record.isAdopted = true
        }
        #expect(immediate(Self.pass) == nil)
        try await fixture.put(Self.pass)
        #expect(immediate(Self.pass)?.status == .ok)
    }

    @Test(arguments: ["web", "*", "db"]) func scopeApplies(_ service: String) async throws {
        let session = try await createSession()
        let scope = TokenScope(services: [service], keyPrefixes: ["a"], isReadOnly: false)
        ScopedAccess.$current.withValue(ScopedAccess(scope, in: .default, of: fixture.registry)) {
            #expect(immediate(Self.pass)?.status == (service == "db" ? nil : .ok))
            #expect(immediate("/v1/agent/check/pass/disk") == nil)
            #expect(immediate("/v1/session/renew/" + session) == nil)
        }
    }

    @Test func sessionIsRenewedUnlessItsCheckHasFailed() async throws {
        let id = try await createSession()
        let target = "/v1/session/renew/" + id
        fixture.clock.advance(milliseconds: 9_000)
        #expect(immediate(target)?.text.contains(id) == true)
        #expect(exists(Session.key(of: id), afterSeconds: 15))
        try await fixture.put("/v1/agent/check/fail/service:web")
        #expect(await fixture.send(.put, target).status == .notFound)
    }

    private func createSession() async throws -> String {
        let response = await fixture.send(.put, "/v1/session/create", #"{"TTL":"10s","Checks":["service:web"]}"#)
        await fixture.api.sessions.settle()
        return try JSONValue.parse(response.bytes).text("ID")
    }
}
