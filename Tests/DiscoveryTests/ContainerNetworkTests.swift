import JSON
import Testing

@testable import Discovery
@testable import DockerSource
@testable import RegistryStore

/// The endpoints of containers in Docker's and Podman's network modes, and the search for an engine.
struct ContainerNetworkTests {
    private static let published = #"{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"8000"}]}"#
    private static let unpublished = #"{"80/tcp":null}"#
    private static let bridge = #"{"bridge":{"NetworkID":"b1d9","IPAddress":"172.17.0.2"}}"#
    private static let backend = #"{"backend":{"NetworkID":"3f3f","IPAddress":"172.20.0.2"}}"#
    private static let dualStack = #"{"net":{"IPAddress":"10.89.0.2","GlobalIPv6Address":"fd00::2"}}"#

    private func container(
        _ mode: String, _ ports: String, _ networks: String = "{}", exposed: String = #"{"80/tcp":{}}"#,
        environment: String = "[]", image: String = "web", path: String = "/web"
    ) throws -> Container {
        let text = """
            {"Id":"a1","Name":"/c1","Path":"\(path)","Args":["-P"],"State":{"Running":true},
             "HostConfig":{"NetworkMode":"\(mode)"},
             "Config":{"Image":"\(image)","Env":\(environment),"ExposedPorts":\(exposed)},
             "NetworkSettings":{"Ports":\(ports),"Networks":\(networks)}}
            """
        return try #require(Container(try JSONValue.parse(Array(text.utf8))))
    }

    /// Returns the endpoints without flags, with `-ip 10.0.0.9` and with `-internal`, separated by `|`.
    private func endpoints(_ container: Container, owner: Container? = nil) -> String {
        var rules = Array(repeating: ContainerRules(hostName: "h"), count: 3)
        rules[1].address = "10.0.0.9"
        rules[2].isInternal = true
        let seen = ContainerRules.Observation(container, hostAddress: "10.0.0.1", networkOwner: owner)
        return rules.map { $0.read(seen).items.compactMap(\.registration.instance?.endpoint).joined(separator: " ") }
            .joined(separator: "|")
    }

    private func services(_ container: Container) -> [String] {
        ContainerRules(hostName: "h").read(.init(container, hostAddress: "10.0.0.1", networkOwner: nil)).items
            .map(\.service)
    }

    @Test(
        "A port is registered only at an address where it can be reached",
        arguments: [
            ("pasta", published, "{}", "10.0.0.1:8000|10.0.0.9:8000|10.0.0.1:8000"),
            ("slirp4netns", published, "{}", "10.0.0.1:8000|10.0.0.9:8000|10.0.0.1:8000"),
            ("pasta", unpublished, "{}", "||"),
            ("none", "{}", #"{"none":{"IPAddress":""}}"#, "||"),
            ("host", "{}", "{}", "10.0.0.1:80|10.0.0.9:80|10.0.0.1:80"),
            ("bridge", "{}", bridge, "||172.17.0.2:80"),
            ("backend", unpublished, backend, "||172.20.0.2:80"),
            // A macvlan network.
            ("backend", "{}", backend, "172.20.0.2:80|172.20.0.2:80|172.20.0.2:80"),
            // Networks that are selected by ID.
            ("3f3f", published, backend, "172.20.0.2:8000|10.0.0.9:8000|172.20.0.2:80"),
            ("3f", published, backend, "172.20.0.2:8000|10.0.0.9:8000|172.20.0.2:80"),
            ("b1d9", published, bridge, "10.0.0.1:8000|10.0.0.9:8000|172.17.0.2:80"),
            ("disconnected", published, backend, "10.0.0.1:8000|10.0.0.9:8000|172.20.0.2:80"),
            // IPv6.
            (
                "bridge", #"{"80/tcp":[{"HostIp":"::","HostPort":"8000"}]}"#, bridge,
                "10.0.0.1:8000|10.0.0.9:8000|172.17.0.2:80"
            ),
            ("six", unpublished, #"{"six":{"IPAddress":"","GlobalIPv6Address":"fd00::2"}}"#, "||[fd00::2]:80"),
            ("net", published, dualStack, "10.89.0.2:8000 [fd00::2]:8000|10.0.0.9:8000|10.89.0.2:80 [fd00::2]:80"),
        ] as [(String, String, String, String)])
    func modes(_ mode: String, _ ports: String, _ networks: String, _ expected: String) throws {
        #expect(endpoints(try container(mode, ports, networks)) == expected)
    }

    @Test("A container that shares a network stack is reached through the owner")
    func sharedNetwork() throws {
        let viaHost = "10.0.0.1:8000|10.0.0.9:8000|"
        let (rootless, rootful) = (
            try container("pasta", Self.published), try container("bridge", Self.published, Self.bridge)
        )
        let podMember = try container("container:o", Self.published, Self.bridge)
        let dockerSidecar = try container("container:o", "{}")
        #expect(endpoints(try container("container:o", Self.published), owner: rootless) == viaHost + "10.0.0.1:8000")
        #expect(endpoints(podMember, owner: rootful) == viaHost + "172.17.0.2:80")
        #expect(endpoints(dockerSidecar, owner: rootful) == "172.17.0.2:80|172.17.0.2:80|172.17.0.2:80")
        #expect(endpoints(dockerSidecar, owner: try container("host", "{}")) == "10.0.0.1:80|10.0.0.9:80|10.0.0.1:80")
        #expect(endpoints(dockerSidecar) == "||")
    }

    @Test("A pod's ports belong to the containers that declare them")
    func podPorts() throws {
        let ports = #"{"80/tcp":[{"HostPort":"8000"}],"81/tcp":[{"HostPort":"8001"}]}"#
        let (mode, named) = ("container:o", #"["SERVICE_81_NAME=admin"]"#)
        #expect(services(try container(mode, ports)) == ["web"])
        #expect(services(try container(mode, ports, exposed: #"{"5432/tcp":{}}"#)).isEmpty)
        #expect(services(try container(mode, ports, exposed: "null", environment: named)) == ["admin"])
        #expect(services(try container(mode, ports, exposed: "null")) == ["web-80", "web-81"])
        #expect(services(try container("pasta", ports, image: "", path: "/catatonit")).isEmpty)
        #expect(services(try container("pasta", ports, environment: named, image: "", path: "/catatonit")) == ["admin"])
        #expect(services(try container("pasta", Self.published, image: "")) == ["c1"])
    }

    @Test("Both instances of a dual-stack port are probed separately, but share their heartbeats")
    func dualStackChecks() throws {
        var rules = ContainerRules(hostName: "h")
        rules.isInternal = true
        for (variable, checked, statuses) in [("TCP=true", 2, ["DOWN", "UP"]), ("TTL=5s", 1, ["DOWN", "DOWN"])] {
            let container = try container("net", "{}", Self.dualStack, environment: "[\"SERVICE_CHECK_\(variable)\"]")
            var seen = ContainerRules.Observation(container, hostAddress: nil, networkOwner: nil)
            #expect(rules.checkedItems(seen).map(\.id) == Array(["h:c1:80", "h:c1:80:ipv6"].prefix(checked)))
            seen.checks.byInstance["h:c1:80"] = CheckResult(id: "c", type: "c", state: .critical, output: "", since: 1)
            #expect(rules.read(seen).items.compactMap(\.registration.instance?.status) == statuses)
        }
    }

    @Test("Variables override sockets, and an accessible socket overrides one that is not")
    func engineSearch() {
        let (docker, rootless, rootful) = ("/var/run/docker.sock", "/x/podman/podman.sock", "/run/podman/podman.sock")
        func find(_ variables: [String: String] = [:], _ sockets: [String: EngineLocator.SocketState]) -> String? {
            let environment = variables.merging(["XDG_RUNTIME_DIR": "/x"]) { given, _ in given }
            return EngineLocator(environment: environment).find { sockets[$0] ?? .missing }?.url
        }
        #expect(find(["DOCKER_HOST": "d", "CONTAINER_HOST": "c"], [docker: .accessible]) == "d")
        #expect(find(["DOCKER_HOST": "", "CONTAINER_HOST": "c"], [docker: .accessible]) == "c")
        #expect(find([:], [docker: .accessible, rootless: .accessible]) == "unix://" + docker)
        #expect(find([:], [docker: .denied, rootless: .accessible, rootful: .accessible]) == "unix://" + rootless)
        #expect(find(["XDG_RUNTIME_DIR": ""], [rootless: .accessible, rootful: .denied]) == "unix://" + rootful)
        #expect(find([:], [:]) == nil)
    }
}
