import JSON
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Active checks", .timeLimit(.minutes(1)))
struct ActiveCheckTests {
    @Test("A service resolves only while its probes pass")
    func scheduler() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(
            #"{"Name":"web","Address":"10.1.0.1","Check":{"HTTP":"http://10.1.0.1:80/health?a=b","Interval":"1s"}}"#)
        func isAnswered() -> Bool { fixture.registry.instances(namespace: .default).first?.isAnswered ?? false }
        #expect(!isAnswered())
        let isHealthy = Atomic(true)
        let asked = Mutex<[String]>([])
        let task = Task {
            await fixture.api.runChecks { question in
                if case .http(let url, let method, _, _) = question.kind {
                    asked.withLock { $0.append("\(method) \(url)") }
                }
                return isHealthy.load(ordering: .relaxed) ? .passing("200") : .critical("500")
            }
        }
        defer { task.cancel() }
        try await fixture.until { isAnswered() }
        #expect(asked.withLock { $0.first } == "GET http://10.1.0.1:80/health?a=b")
        isHealthy.store(false, ordering: .relaxed)
        try await fixture.until { !isAnswered() }
        #expect(try await fixture.json("/v1/health/checks/web").at("0 Output")?.stringValue == "500")
        #expect(fixture.api.checkCount == 1)
        try await fixture.put("/v1/agent/service/deregister/web")
        try await fixture.until { fixture.api.checkCount == 0 }
    }

    @Test("Active checks are reloaded only when a service with active checks changes")
    func looks() async throws {
        let fixture = try ConsulFixture()
        #expect(fixture.api.index.takeActiveChecksChanged())
        try await fixture.register(#"{"Name":"web","Address":"10.1.0.1","Check":{"TTL":"30s"}}"#)
        #expect(!fixture.api.index.takeActiveChecksChanged())
        try await fixture.register(
            #"{"Name":"db","Address":"10.1.0.2","Check":{"TCP":"10.1.0.2:80","Interval":"1s"}}"#)
        #expect(fixture.api.index.takeActiveChecksChanged() && !fixture.api.index.takeActiveChecksChanged())
        try await fixture.put("/v1/agent/service/deregister/db")
        #expect(fixture.api.index.takeActiveChecksChanged())
    }

    /// Check targets for a service at 10.1.0.1, whether the client is local, and whether the check is accepted.
    private static let targets: [(String, isLocalRequest: Bool, isTaken: Bool)] = [
        (#""HTTP":"http://10.1.0.1:80/""#, false, true), (#""HTTP":"https://10.1.0.1/x""#, false, true),
        (#""TCP":"10.1.0.1:80""#, false, true), (#""GRPC":"10.1.0.1:80/my.Service""#, false, true),
        (#""HTTP":"http://[10.1.0.1]:80/health""#, false, true), (#""HTTP":"http://[10.1.0.2]:80/""#, false, false),
        (#""HTTP":"http://10.1.0.2:80/""#, false, false), (#""HTTP":"http://10.1.0.1@10.1.0.2/""#, false, false),
        (#""HTTP":"http://localhost:80/""#, false, false), (#""HTTP":"http://localhost:80/""#, true, true),
        (#""TCP":"127.0.0.1:80""#, false, false), (#""TCP":"[::1]:80""#, false, false),
        (#""TCP":"127.0.0.1:80""#, true, true), (#""TCP":"0.0.0.0:80""#, false, false),
        (#""HTTP":"http://10.1.0.2:80/""#, true, false), (#""HTTP":"http://other.example/""#, true, false),
        (#""TCP":"10.1.0.1""#, true, false), (#""HTTP":"10.1.0.1:80""#, true, false),
        (#""HTTP":"http://10.1.0.1/","TLSSkipVerify":true"#, true, false),
    ]

    @Test("A check may target only the service's own address, or loopback for a local client", arguments: targets)
    func places(target: String, isLocalRequest: Bool, isTaken: Bool) async throws {
        let fixture = try ConsulFixture()
        let body = #"{"Name":"web","Address":"10.1.0.1","Check":{"Interval":"10s",\#(target)}}"#
        let response = await fixture.send(
            .put, "/v1/agent/service/register", body, peer: isLocalRequest ? "127.0.0.1" : "10.7.0.1")
        #expect(response.status == (isTaken ? .ok : .badRequest), "\(response.text)")
        #expect(fixture.registry.instances(namespace: .default).isEmpty != isTaken)
    }

    @Test("Brackets around an IPv4 address are removed")
    func brackets() throws {
        let body = Array(#"{"Name":"c","Interval":"10s","HTTP":"http://[10.1.0.1]:80/health?a=[b]"}"#.utf8)
        let question = try #require(
            ActiveCheck(Check(ServiceRecord.members(of: body), id: nil, name: nil, isOfAgent: true)))
        guard case .http(let url, _, _, _) = question.kind else { throw ExpectationFailure() }
        #expect(url == "http://10.1.0.1:80/health?a=[b]")
    }

    private struct ExpectationFailure: Error {}

    /// Cloud metadata services use link-local addresses.
    @Test("Link-local targets are rejected", arguments: ["169.254.9.9", "[fe80::9]"])
    func linkLocal(address: String) throws {
        let body = Array(#"{"Name":"c","Interval":"10s","TCP":"\#(address):80"}"#.utf8)
        let check = try Check(ServiceRecord.members(of: body), id: nil, name: nil, isOfAgent: true)
        let question = try #require(ActiveCheck(check))
        #expect(throws: APIError.self) { try question.check(isAt: address, isLocalRequest: true) }
    }
}
