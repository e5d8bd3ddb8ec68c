import Foundation
import JSON
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import DockerSource
@testable import RegistryStore

/// Compares registrations with those that Registrator made for the same containers.
struct ContainerTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let name: String
        let arguments: [String]
        let hostName: String
        let containers: [Container]
        let expected: [String]

        var testDescription: String { name }

        static let all: [Case] = (try? read()) ?? []

        private static func read() throws -> [Case] {
            let path = TestFiles.tests.appendingPathComponent("Conformance/docker/cases.json")
            let list = try JSONValue.parse(Array(Data(contentsOf: path))).arrayValue ?? []
            return list.compactMap { json in
                guard let expected = json.member("expect")?.arrayValue else { return nil }
                return Case(json, expected)
            }
        }

        private init(_ json: JSONValue, _ expected: [JSONValue]) {
            name = json.member("name")?.stringValue ?? ""
            let arguments = json.member("args")?.arrayValue?.compactMap(\.stringValue) ?? []
            self.arguments = arguments
            hostName = json.member("hostname")?.stringValue ?? "testhost"
            let position = arguments.firstIndex(of: "-tags").map { $0 + 1 }
            let tags = position.flatMap { try? TagTemplate(arguments[$0]) } ?? .none
            containers = (json.member("containers")?.arrayValue ?? []).enumerated().compactMap { position, container in
                guard case .object(let members) = container else { return nil }
                // IDs are 111…, 222… and so on, which `container:` network modes refer to.
                let id = String(repeating: "\(position + 1)", count: 64)
                return Container(.object(members + [("Id", .string(id))]), tags: tags)
            }
            self.expected = expected.map { item in
                var attributes: [(String, JSONValue)] = []
                if case .object(let members)? = item.member("Attrs") { attributes = members }
                let address = item.member("IP")?.stringValue ?? ""
                let tags = item.member("Tags")?.arrayValue?.compactMap(\.stringValue).sorted() ?? []
                return ContainerTests.line(
                    item.member("ID")?.stringValue ?? "", item.member("Name")?.stringValue ?? "",
                    "\(address):\(item.member("Port")?.int64Value ?? 0)", tags,
                    attributes.isEmpty
                        ? nil : JSONValue.object(attributes.sorted { $0.0 < $1.0 }).serialized())
            }.sorted()
        }

        /// The rules for this case's Registrator flags.
        var rules: ContainerRules {
            var rules = ContainerRules(hostName: hostName)
            var rest = arguments[...]
            while let flag = rest.popFirst() {
                switch flag {
                case "-internal": rules.isInternal = true
                case "-explicit": rules.isExplicit = true
                case "-ip": rules.address = rest.popFirst()
                case "-useIpFromLabel": rules.addressLabel = rest.popFirst()
                // The tag template was already applied to the container.
                case "-tags": rest.removeFirst()
                default: Issue.record("\(name): no rule for \(flag)")
                }
            }
            return rules
        }
    }

    private static func line(
        _ id: String, _ service: String, _ endpoint: String, _ tags: [String], _ metadata: [UInt8]?
    ) -> String {
        "\(id) \(service) \(endpoint) \(tags) " + String(decoding: metadata ?? [], as: UTF8.self)
    }

    @Test("Containers get the same registrations as with Registrator", arguments: Case.all)
    func registrations(_ one: Case) {
        let rules = one.rules
        let lines = one.containers.flatMap { container in
            let owner = one.containers.first { $0.id == container.network.owner }
            let hostAddress = one.hostName == "testhost" ? "192.168.1.102" : nil
            return rules.read(.init(container, hostAddress: hostAddress, networkOwner: owner)).items
        }.map { item in
            let instance = item.registration.instance
            return Self.line(
                item.id, item.service, instance?.endpoint ?? "", (instance?.tags ?? []).sorted(), instance?.metadata)
        }
        #expect(lines.sorted() == one.expected)
    }

    @Test("All recorded cases are loaded")
    func cases() { #expect(Case.all.count == 84) }

    private func container(
        image: String = "web", state: String = #""Running":true"#, network: String = "default",
        healthCheck: String = "null", isFromPodman: Bool = false,
        environment: String = "[]", published: String = #"{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"8000"}]}"#
    ) throws -> Container {
        let text = """
            {"Id":"a1","Name":"/c1","Config":{"Image":"\(image)","Env":\(environment),"Healthcheck":\(healthCheck)},
             "State":{\(state)},"HostConfig":{"NetworkMode":"\(network)"},
             "NetworkSettings":{"Ports":\(published),"Networks":{"\(network)":{"IPAddress":"172.18.0.2"}}}}
            """
        return try #require(Container(try JSONValue.parse(Array(text.utf8)), isFromPodman: isFromPodman))
    }

    private func read(_ container: Container) -> SourceReading {
        ContainerRules(hostName: "h").read(.init(container, hostAddress: "10.0.0.1", networkOwner: nil))
    }

    @Test(
        "A paused, starting or unhealthy container is registered as out of service",
        arguments: [
            (#""Running":true"#, "UP"),
            (#""Running":true,"Paused":true"#, "OUT_OF_SERVICE"),
            (#""Running":true,"Health":{"Status":"unhealthy"}"#, "OUT_OF_SERVICE"),
            (#""Running":true,"Health":{"Status":"healthy"}"#, "UP"),
            (#""Running":true,"Health":{"Status":"starting"}"#, "OUT_OF_SERVICE"),
        ])
    func status(_ state: String, _ expected: String) throws {
        let items = read(try container(state: state)).items
        #expect(items.map { $0.registration.instance?.status } == [expected])
    }

    @Test(
        "A starting Podman container is out of service only if its check has run since it started",
        arguments: [
            (#""Log":null"#, "UP"), (#""FailingStreak":1"#, "OUT_OF_SERVICE"),
            (#""Log":[{"Start":"2026-01-01T12:00:01.5+02:00"}]"#, "OUT_OF_SERVICE"),
            (#""FailingStreak":1,"Log":[{"Start":"2026-01-01T11:59:00+02:00"}]"#, "UP"),
        ])
    func startingOnPodman(_ health: String, _ expected: String) throws {
        let state = #""Running":true,"StartedAt":"2026-01-01T10:00:00.25Z","Health":{"Status":"starting",\#(health)}"#
        let items = read(try container(state: state, isFromPodman: true)).items
        #expect(items.map { $0.registration.instance?.status } == [expected])
    }

    @Test("A service check decides whether a starting container resolves")
    func startingWithServiceCheck() throws {
        let starting = try container(
            state: #""Running":true,"Health":{"Status":"starting"}"#, environment: #"["SERVICE_CHECK_TCP=true"]"#)
        var seen = ContainerRules.Observation(starting, hostAddress: "10.0.0.1", networkOwner: nil)
        func status() -> String? { ContainerRules(hostName: "h").read(seen).items.first?.registration.instance?.status }
        for (state, expected) in [(HealthState.critical, "DOWN"), (.passing, "UP")] {
            seen.checks.byInstance["h:c1:80"] = CheckResult(id: "tcp", type: "tcp", state: state, output: "", since: 0)
            #expect(status() == expected)
        }
        seen.checks.byInstance = [:]
        #expect(status() == "OUT_OF_SERVICE")
        seen.areChecksExternal = true
        #expect(status() == "UP")
    }

    @Test(
        "A container that exited with an error is distinguished from a stopped one",
        arguments: [
            (#""Running":false,"ExitCode":0"#, false), (#""Running":false,"ExitCode":1"#, true),
            (#""Running":false,"ExitCode":127"#, true), (#""Running":false,"ExitCode":137"#, false),
            (#""Running":true,"ExitCode":1"#, false), (#""Running":true,"Restarting":true,"ExitCode":1"#, true),
        ])
    func failure(_ state: String, _ expected: Bool) throws {
        #expect(try container(state: state).hasFailed == expected)
    }

    @Test(
        "An image digest is not part of the service name",
        arguments: ["web@sha256:01", "a/web:1@sha256:01", "r:5000/a/web@sha256:01"])
    func digest(_ image: String) throws {
        #expect(read(try container(image: image)).items.map(\.service) == ["web"])
    }

    @Test(
        "The DNS TTL is 5 s, or the check interval if that is shorter",
        arguments: [
            ("null", "[]", 5), (#"{"Test":["CMD","true"]}"#, "[]", 5),
            (#"{"Test":["CMD","true"],"Interval":2500000000}"#, "[]", 2),
            (#"{"Test":["NONE"],"Interval":2000000000}"#, "[]", 5),
            ("null", #"["SERVICE_CHECK_TCP=true","SERVICE_80_CHECK_INTERVAL=3s"]"#, 3),
            ("null", #"["SERVICE_CHECK_HTTP=/","SERVICE_CHECK_INTERVAL=200ms"]"#, 1),
            ("null", #"["SERVICE_CHECK_TTL=4s"]"#, 4), ("null", #"["SERVICE_CHECK_INTERVAL=1s"]"#, 5),
        ] as [(String, String, UInt32)])
    func dnsTTL(_ healthCheck: String, _ environment: String, _ expected: UInt32) throws {
        let items = read(try container(healthCheck: healthCheck, environment: environment)).items
        #expect(items.map(\.registration.ttl) == [expected])
        #expect(items.map { $0.replacing(id: "other").registration.ttl } == [expected])
    }

    @Test("Unsupported and doubtful settings produce warnings")
    func warnings() throws {
        let check = read(try container(environment: #"["SERVICE_CHECK_SCRIPT=true"]"#))
        #expect(
            check.warnings == [
                "h:c1:80: SERVICE_CHECK_SCRIPT is ignored because regdns does not run commands; use a HEALTHCHECK"
            ])
        let other = read(try container(network: "front"))
        #expect(other.items.map { $0.registration.instance?.endpoint } == ["172.18.0.2:8000"])
        #expect(other.warnings.first?.hasSuffix("set --catalog-docker-ip or --catalog-docker-internal") == true)
        let same = #"{"80/tcp":[{"HostIp":"","HostPort":"80"}]}"#
        #expect(read(try container(network: "front", published: same)).warnings.isEmpty)
    }

    @Test(
        "Registrator's stale registrations are distinguished from other registrations",
        arguments: [
            ("n:h:web:80", "web", true), ("n:h:gone:80", "gone", true), ("n:h:web:443", "web", false),
            ("n:h:web:53:udp", "old", true), ("n:g:gone:80", "gone", false), ("n:h:a:80", "a", false),
            ("n:h:gone", "x", false), ("n:h:gone:x", "x", false), ("n:h:gone:80:tcp", "x", false), ("mine", "x", false),
            ("m:h:gone:80", "gone", false), ("h:gone:80", "gone", false),
        ])
    func leftovers(_ id: String, _ service: String, _ isOne: Bool) {
        let listed = [SourceItem(service: "web", id: "h:web:80", endpoint: "10.0.0.1:80")]
        let isLeftover = ContainerRules(hostName: "h").leftovers(listed, node: "n")
        #expect(
            isLeftover(InstanceAttributes(service: service, id: id, endpointType: "tcp", endpoint: "x")) == isOne)
    }

    @Test(
        "JSON that does not describe a container is rejected",
        arguments: ["{}", "[]", #"{"Id":"","Name":"/a"}"#, #"{"Id":"a","Name":3}"#])
    func others(_ text: String) throws {
        #expect(Container(try JSONValue.parse(Array(text.utf8))) == nil)
    }
}
