import Foundation
import JSON
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import DockerSource
@testable import RegistryStore

/// Registrations of stopped and unhealthy containers.
struct FailedContainerTests {
    @Test("A container that failed before startup retains its entries for as long as it is listed")
    func retainedIDs() throws {
        let fixture = try SourceFixture()
        var core = SourceCore(SourceFixture.rules("a"))
        core.list(["s/1", "s/2"], at: fixture.clock.registryClock.now)
        try fixture.settle(&core)
        var next = SourceCore(SourceFixture.rules("a"))
        next.take(.all(["x": SourceReading(retainedIDs: ["1", "3"])]), now: fixture.clock.registryClock.now)
        try fixture.settle(&next)
        #expect(fixture.content == ["default s/1  files@a"])
        for _ in 0..<5 {
            fixture.clock.advance(milliseconds: SourceFixture.lease / 3)
            try fixture.settle(&next)
            fixture.registry.expireDue()
        }
        #expect(fixture.content == ["default s/1  files@a"])
        next.take(.one("x", nil), now: fixture.clock.registryClock.now)
        try fixture.settle(&next)
        #expect(fixture.content.isEmpty)
    }

    private func container(_ state: String = "") throws -> Container {
        let text = """
            {"Id":"a1","Name":"/c1","State":{\(state)},"HostConfig":{"NetworkMode":"default"},
             "Config":{"Image":"web","Env":["SERVICE_443_ID=own"],
              "ExposedPorts":{"80/tcp":{},"53/udp":{},"443/tcp":{}}},
             "NetworkSettings":{"Ports":{},"IPAddress":"172.17.0.2"}}
            """
        return try #require(Container(try JSONValue.parse(Array(text.utf8))))
    }

    @Test("A stopped container's IDs are derived without published ports")
    func ids() throws {
        let ids = ["h:c1:80", "h:c1:53:udp", "own"]
        #expect(ContainerRules(hostName: "h").ids(of: try container()) == Set(ids + ids.map { $0 + ":ipv6" }))
    }

    @Test(
        "The exit time is read from FinishedAt",
        arguments: [
            (#""FinishedAt":"1970-01-01T00:00:02.5Z""#, 2_500), (#""FinishedAt":"0001-01-01T00:00:00Z""#, nil),
            ("", nil),
        ] as [(String, Int64?)])
    func end(_ state: String, _ expected: Int64?) throws { #expect(try container(state).endedAt == expected) }

    @Test("An instance with a critical check is down, and is removed after its deregistration timeout")
    func results() throws {
        var rules = ContainerRules(hostName: "h")
        rules.isInternal = true
        var seen = ContainerRules.Observation(try container(), hostAddress: nil, networkOwner: nil)
        seen.checks.byInstance["own"] = CheckResult(id: "tcp", type: "tcp", state: .critical, output: "", since: 1)
        seen.checks.deregistered = ["h:c1:80"]
        let items = rules.read(seen).items.map { "\($0.id) \($0.registration.instance?.status ?? "")" }
        #expect(items == ["h:c1:53:udp UP", "own DOWN"])
    }

    @Test("Checks match those that Registrator sends to Consul, except for scripts")
    func checks() throws {
        let path = TestFiles.tests.appendingPathComponent("Conformance/docker/cases.json")
        let cases = try JSONValue.parse(Array(Data(contentsOf: path))).arrayValue ?? []
        var count = 0
        for item in cases.flatMap({ $0.member("expect")?.arrayValue ?? [] }) {
            guard case .object(let check)? = item.member("Check"), case .object(let words)? = item.member("Attrs")
            else {
                continue
            }
            let location = "\(item.member("IP")?.stringValue ?? ""):\(item.member("Port")?.int64Value ?? 0)"
            let texts = Dictionary(uniqueKeysWithValues: words.map { ($0.0, $0.1.stringValue ?? "") })
            let own = ServiceCheck(words: texts, at: location)?.json
            guard !check.contains(where: { $0.0 == "ScriptArgs" }) else {
                #expect(own == nil && ServiceCheck.program(texts) != nil)
                continue
            }
            var members: [(String, JSONValue)] = []
            if case .object(let found)? = own { members = found }
            #expect(JSONValue.object(members.sorted { $0.0 < $1.0 }) == .object(check.sorted { $0.0 < $1.0 }))
            count += 1
        }
        #expect(count == 7)
    }
}
