import JSON
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import Consul
@testable import HTTPServer

@Suite("Active checks", .timeLimit(.minutes(1)))
struct ActiveCheckTests {
    @Test("A service resolves only while its probes pass")
    func rounds() async throws {
        let bench = try ConsulBench()
        try await bench.register(
            #"{"Name":"web","Address":"10.1.0.1","Check":{"HTTP":"http://10.1.0.1:80/health?a=b","Interval":"1s"}}"#)
        func isAnswered() -> Bool { bench.registry.instances(namespace: .default).first?.isAnswered ?? false }
        #expect(!isAnswered())
        let isWell = Atomic(true)
        let asked = Mutex<[String]>([])
        let task = Task {
            await bench.door.runChecks { question in
                if case .http(let url, let method, _, _) = question.kind {
                    asked.withLock { $0.append("\(method) \(url)") }
                }
                return isWell.load(ordering: .relaxed) ? .passing("200") : .critical("500")
            }
        }
        defer { task.cancel() }
        try await bench.until { isAnswered() }
        #expect(asked.withLock { $0.first } == "GET http://10.1.0.1:80/health?a=b")
        isWell.store(false, ordering: .relaxed)
        try await bench.until { !isAnswered() }
        #expect(try await bench.json("/v1/health/checks/web").at("0 Output")?.stringValue == "500")
        #expect(bench.door.checkCount == 1)
        try await bench.put("/v1/agent/service/deregister/web")
        try await bench.until { bench.door.checkCount == 0 }
    }

    @Test("Active checks are reloaded only when a service with active checks changes")
    func looks() async throws {
        let bench = try ConsulBench()
        #expect(bench.door.index.takeNewQuestions())
        try await bench.register(#"{"Name":"web","Address":"10.1.0.1","Check":{"TTL":"30s"}}"#)
        #expect(!bench.door.index.takeNewQuestions())
        try await bench.register(
            #"{"Name":"db","Address":"10.1.0.2","Check":{"TCP":"10.1.0.2:80","Interval":"1s"}}"#)
        #expect(bench.door.index.takeNewQuestions() && !bench.door.index.takeNewQuestions())
        try await bench.put("/v1/agent/service/deregister/db")
        #expect(bench.door.index.takeNewQuestions())
    }

    /// Check targets for a service at 10.1.0.1, whether the client is local, and whether the check is accepted.
    private static let targets: [(String, isFromHere: Bool, isTaken: Bool)] = [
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
    func places(target: String, isFromHere: Bool, isTaken: Bool) async throws {
        let bench = try ConsulBench()
        let body = #"{"Name":"web","Address":"10.1.0.1","Check":{"Interval":"10s",\#(target)}}"#
        let answer = await bench.ask(
            .put, "/v1/agent/service/register", body, peer: isFromHere ? "127.0.0.1" : "10.7.0.1")
        #expect(answer.status == (isTaken ? .ok : .badRequest), "\(answer.text)")
        #expect(bench.registry.instances(namespace: .default).isEmpty != isTaken)
    }

    @Test("Brackets around an IPv4 address are removed")
    func brackets() throws {
        let body = Array(#"{"Name":"c","Interval":"10s","HTTP":"http://[10.1.0.1]:80/health?a=[b]"}"#.utf8)
        let question = try #require(
            CheckQuestion(Check(ServiceRecord.members(of: body), id: nil, name: nil, isOfAgent: true)))
        guard case .http(let url, _, _, _) = question.kind else { throw ExpectationFailure() }
        #expect(url == "http://10.1.0.1:80/health?a=[b]")
    }

    private struct ExpectationFailure: Error {}

    /// Cloud metadata services use link-local addresses.
    @Test("Link-local targets are rejected", arguments: ["169.254.9.9", "[fe80::9]"])
    func linkLocal(address: String) throws {
        let body = Array(#"{"Name":"c","Interval":"10s","TCP":"\#(address):80"}"#.utf8)
        let check = try Check(ServiceRecord.members(of: body), id: nil, name: nil, isOfAgent: true)
        let question = try #require(CheckQuestion(check))
        #expect(throws: APIError.self) { try question.check(isAt: address, isFromHere: true) }
    }
}
