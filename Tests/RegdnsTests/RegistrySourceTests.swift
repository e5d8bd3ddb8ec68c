import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Settings
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import ConsulSource
@testable import regdns

/// Tests the Eureka and Consul sources, with a second regdns acting as the remote registry.
@Suite("Eureka and Consul sources")
struct RegistrySourceTests {
    /// The registry that the second regdns emulates.
    enum Kind: String, CaseIterable, Sendable {
        case eureka, consul

        func flags(_ urls: String...) -> [String] {
            let base = self == .eureka ? "/eureka" : ""
            let pace = self == .eureka ? ["--catalog-eureka-interval", "200ms"] : []
            return ["--catalog-\(rawValue)", urls.map { $0 + base }.joined(separator: ",")] + pace
        }

        func register(_ id: String, port: Int = 80, at server: RunningServer) async throws {
            switch self {
            case .eureka:
                let body =
                    #"{"instance":{"instanceId":"\#(id)","hostName":"10.0.0.1","app":"WEB","ipAddr":"10.0.0.1","#
                    + #""port":{"$":\#(port),"@enabled":"true"},"dataCenterInfo":{"name":"MyOwn"}}}"#
                #expect(try await server.send(.POST, "/eureka/apps/WEB", body) == 204)
            case .consul:
                let body = #"{"ID":"\#(id)","Name":"web","Address":"10.0.0.1","Port":\#(port)}"#
                #expect(try await server.send(.PUT, "/v1/agent/service/register", body) == 200)
            }
        }

        func deregister(_ id: String, at server: RunningServer) async throws {
            switch self {
            case .eureka: #expect(try await server.send(.DELETE, "/eureka/apps/WEB/\(id)") == 200)
            case .consul: #expect(try await server.send(.PUT, "/v1/agent/service/deregister/\(id)") == 200)
            }
        }
    }

    @Test("Instances follow the remote registry's changes and survive its restart", arguments: Kind.allCases)
    func life(kind: Kind) async throws {
        let address = "127.0.0.1:\(try await FreePorts.take(1)[0])"
        let there = try await RunningServer(["--node", "there"], http: address)
        try await kind.register("a", at: there)
        let here = try await RunningServer(kind.flags(there.http))
        #expect(try await here.endpoints() == ["10.0.0.1:80"])
        #expect(try await here.run("lookup", "web.skydns.local").output == "10.0.0.1\n")

        try await kind.register("b", port: 81, at: there)
        try await here.has(["10.0.0.1:80", "10.0.0.1:81"])
        try await kind.register("b", port: 82, at: there)
        try await here.has(["10.0.0.1:80", "10.0.0.1:82"])
        try await kind.deregister("a", at: there)
        try await here.has(["10.0.0.1:82"])

        there.process.signal(SIGKILL)
        _ = try await there.process.end()
        _ = try await eventually("the source is reported as lost") { () -> Bool? in
            try await here.source().member("state")?.stringValue == "lost" ? true : nil
        }
        #expect(try await here.endpoints() == ["10.0.0.1:82"])
        // The restarted registry is empty, and its clients register again one by one.
        let again = try await RunningServer(["--node", "there"], http: address)
        try await kind.register("c", port: 83, at: again)
        try await here.has(["10.0.0.1:82", "10.0.0.1:83"])
        try await kind.register("b", port: 84, at: again)
        try await here.has(["10.0.0.1:83", "10.0.0.1:84"])
        try await kind.deregister("b", at: again)
        try await here.has(["10.0.0.1:83"])
    }

    @Test(
        "Two registries that mirror each other list each instance once and drop it when its owner does",
        arguments: Kind.allCases)
    func mutual(kind: Kind) async throws {
        let ports = try await FreePorts.take(2).map { "127.0.0.1:\($0)" }
        let one = try await RunningServer(["--node", "one"] + kind.flags("http://" + ports[1]), http: ports[0])
        let other = try await RunningServer(["--node", "two"] + kind.flags("http://" + ports[0]), http: ports[1])
        try await kind.register("a", port: 80, at: one)
        try await kind.register("b", port: 81, at: other)
        let both = ["10.0.0.1:80", "10.0.0.1:81"]
        for server in [one, other] { try await server.has(both) }
        // Once these later instances have made the round trip, any echoed duplicate would have appeared too.
        try await kind.register("c", port: 82, at: one)
        try await other.has(both + ["10.0.0.1:82"])
        try await kind.register("d", port: 83, at: other)
        for server in [one, other] { try await server.has(both + ["10.0.0.1:82", "10.0.0.1:83"]) }

        try await kind.deregister("a", at: one)
        try await kind.deregister("c", at: one)
        for server in [one, other] { try await server.has(["10.0.0.1:81", "10.0.0.1:83"]) }
        try await kind.deregister("b", at: other)
        try await kind.deregister("d", at: other)
        for server in [one, other] { try await server.has([]) }
    }

    @Test("The source fails over to the next server and rejects an untrusted certificate")
    func failover() async throws {
        let authority = try await TestCA()
        let identity = try await authority.issue("there", names: "IP:127.0.0.1")
        let there = try await RunningServer([
            "--tls-cert", identity.certificate, "--tls-key", identity.key,
        ])
        let client = ServerClient(
            server: try ServerURL(there.http), token: nil,
            tls: try CertificateFiles(
                authorities: .init(location: "test", path: authority.certificate), certificate: nil, key: nil,
                flags: ("", "")
            ).clientTLS())
        let body = #"{"ID":"a","Name":"web","Address":"10.0.0.1","Port":80}"#
        #expect(try await client.send(.PUT, "/v1/agent/service/register", json: Array(body.utf8)).status == 200)
        let unusedPort = try await FreePorts.take(1)[0]
        let flags = Kind.consul.flags("https://127.0.0.1:\(unusedPort)", there.http)
        let here = try await RunningServer(flags + ["--catalog-consul-ca", authority.certificate])
        try await here.has(["10.0.0.1:80"])
        let stranger = try await RunningServer(flags)
        #expect(try await stranger.endpoints() == [])
        let problem = try await stranger.source().member("problem")?.stringValue ?? ""
        #expect(problem.contains("refused the connection; \(there.http) cannot be reached: "), "\(problem)")
    }

    @Test("The source resynchronizes when the Consul index goes backwards")
    func fallingIndex() async throws {
        try await ScriptedConsul.run(["web": [80]], index: 100) { consul, url in
            let here = try await RunningServer(["--catalog-consul", url])
            try await here.has(["10.0.0.1:80"])
            consul.set(101, ["web": [80, 81]])
            try await here.has(["10.0.0.1:80", "10.0.0.1:81"])
            #expect(consul.fullListCount == 1)
            consul.set(5, ["web": [82], "db": [83]])
            try await here.has(["10.0.0.1:82", "10.0.0.1:83"])
            _ = try await eventually("a second full list") { consul.fullListCount == 2 ? true : nil }
            consul.set(6, ["db": [83]])
            try await here.has(["10.0.0.1:83"])
        }
    }

    @Test("Services are polled in rotation when they exceed the limit on blocking queries")
    func manyServices() async throws {
        let names = (1...150).map { "s\($0)" }
        var services = Dictionary(uniqueKeysWithValues: zip(names, (1...150).map { [$0] }))
        try await ScriptedConsul.run(services, index: 7) { consul, url in
            let here = try await RunningServer(["--catalog-consul", url])
            _ = try await eventually("all 150 instances") { try await here.endpoints().count == 150 ? true : nil }
            for name in names { services[name]?[0] += 1_000 }
            consul.set(8, services)
            _ = try await eventually("all changes") {
                try await here.endpoints().allSatisfy { $0.hasPrefix("10.0.0.1:1") && $0.utf8.count == 13 } ? true : nil
            }
            // The margin covers queries for newly found services and the query for the service list.
            #expect(consul.maxConcurrentQueries <= ConsulFeed.maxConcurrentRequests + 17)
        }
    }

    @Test("One cluster node writes a source's instances, and another takes over without a gap")
    func cluster() async throws {
        let there = try await RunningServer(["--auth", "trusted"])
        let body = #"{"ID":"a","Name":"web","Address":"10.0.0.1","Port":80}"#
        func callAgent(_ path: String, _ body: String? = nil) async throws {
            let client = ServerClient(server: try ServerURL(there.http), token: "t")
            let reply = try await client.send(.PUT, "/v1/agent/service/\(path)", json: body.map { Array($0.utf8) })
            #expect(reply.status == 200)
        }
        try await callAgent("register", body)
        // All nodes use the same source, but n1 has no token and cannot read it.
        let known = Kind.consul.flags(there.http.replacing("http://", with: "http://t@"))
        let first = try await ClusterNode("n1", Kind.consul.flags(there.http))
        let second = try await ClusterNode("n2", join: [first], known)
        let third = try await ClusterNode("n3", join: [first], known)
        let nodes = [first, second, third]
        for node in nodes { try await node.server.has(["10.0.0.1:80"]) }
        #expect(try await first.server.source().member("state")?.stringValue == "lost")

        func writers(of nodes: [ClusterNode]) async throws -> [String] {
            var names: [String] = []
            for node in nodes where try await node.server.source().member("writer")?.boolValue == true {
                names.append(node.name)
            }
            return names
        }
        let writer = try await eventually("one writer") { () -> ClusterNode? in
            let names = try await writers(of: nodes)
            return names.count == 1 ? nodes.first { $0.name == names[0] && $0.name != "n1" } : nil
        }
        let rest = nodes.filter { $0.name != writer.name }
        writer.server.process.signal(SIGKILL)
        let next = try await eventually("another writer") { () -> String? in
            for node in rest { #expect(try await node.server.endpoints() == ["10.0.0.1:80"]) }
            return try await writers(of: rest).first
        }
        #expect(next != "n1")
        try await callAgent("register", #"{"ID":"b","Name":"web","Address":"10.0.0.1","Port":81}"#)
        for node in rest { try await node.server.has(["10.0.0.1:80", "10.0.0.1:81"]) }
        try await callAgent("deregister/a")
        for node in rest { try await node.server.has(["10.0.0.1:81"]) }
    }
}

extension RunningServer {
    fileprivate func send(_ method: HTTPMethod, _ path: String, _ body: String? = nil) async throws -> Int {
        let client = ServerClient(server: try ServerURL(http), token: nil)
        return try await client.send(method, path, json: body.map { Array($0.utf8) }).status
    }

    fileprivate func sendRequest(_ path: String) async throws -> JSONValue {
        let client = ServerClient(server: try ServerURL(http), token: nil)
        return try JSONValue.parse(try await client.send(.GET, path).body)
    }

    /// Returns the sorted endpoints of all instances, including duplicates.
    fileprivate func endpoints() async throws -> [String] {
        let list = try await sendRequest("/api/v1/instances").member("instances")?.arrayValue ?? []
        return list.compactMap { $0.member("endpoint")?.member("value")?.stringValue }.sorted()
    }

    fileprivate func has(_ wanted: [String]) async throws {
        var last: [String] = []
        do {
            _ = try await eventually("\(wanted)") { () -> Bool? in
                last = try await endpoints()
                return last == wanted ? true : nil
            }
        } catch let error as ConditionTimeoutError {
            throw ConditionTimeoutError(description: "\(error); there are \(last)")
        }
    }

    fileprivate func source() async throws -> JSONValue {
        try #require(try await sendRequest("/api/v1/sources").member("sources")?.arrayValue?.first)
    }
}
