import Basics
import DNSClient
import DNSWire
import Foundation
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import RegdnsTestKit
import RegistryClient
import RegistryStore
import Settings
import Testing

@testable import ClientCommands
@testable import ClusterNode
@testable import CommandSupport
@testable import regdns

@Suite("A cluster of real processes", .serialized)
struct ClusterTests {
    @Test("A node answers queries as soon as it reports ready")
    func readyMeansAnswering() async throws {
        let first = try await ClusterNode("n1")
        let added = try await first.server.run("add", "web", "10.0.0.1:80", "--lease", "never")
        #expect(added.status == 0, "\(added.errors)")
        for round in 1...4 {
            let node = try await ClusterNode("late\(round)", join: [first])
            let server = try #require(SocketEndpoint.parse(node.server.dns, defaultPort: 53))
            let question = Question(name: try DomainName("web.skydns.local"), type: .a)
            let reply = try await DNSLookup(server: server).send(question)
            #expect(reply.message.rcode == .noError && reply.message.answers.count == 1)
        }
    }

    @Test("Three nodes report each other in the API, CLI and metrics, and a stopped node is marked as left")
    func threeNodes() async throws {
        let nodes = try await ClusterNode.cluster(3)
        let (first, last) = (nodes[0], nodes[2])
        #expect(first.gossip.wholeMatch(of: #/127\.0\.0\.1:[1-9]\d*/#) != nil, "\(first.gossip)")

        let members = try await eventually("readiness and round trips") { () -> [JSONValue]? in
            let members = try await last.members()
            let others = members.filter { $0.member("self")?.boolValue != true }
            let isComplete = others.allSatisfy {
                $0.member("ready")?.boolValue == true && $0.member("rtt_ms")?.doubleText != nil
                    && $0.member("metadata")?.member("a") != nil
            }
            return others.count == 2 && isComplete ? members : nil
        }
        let shown = try #require(members.first { $0.member("name")?.stringValue == "n1" })
        #expect(shown.member("address")?.stringValue == first.gossip)
        #expect(shown.member("role")?.stringValue == "regdns")
        #expect(shown.member("version")?.stringValue == BuildInfo.version)
        #expect(shown.member("since")?.stringValue?.hasSuffix("Z") == true)
        let port = first.server.addresses["http"]?.split(separator: ":").last.map(String.init)
        #expect(shown.member("metadata")?.member("a")?.stringValue == port)
        #expect(members.filter { $0.member("self")?.boolValue == true }.count == 1)

        let table = try await last.server.run("members", "--output", "table")
        #expect(table.status == 0, "\(table.errors)")
        let row = #/n1 +127\.0\.0\.1:\d+ +alive +\d+\.\d\d ms +\d\S+ +yes/#
        #expect(table.output.contains(row), "\(table.output)")
        #expect(table.output.contains("n3 (this server)"), "\(table.output)")
        let json = try JSONValue.parse(Array(try await last.server.run("members").output.utf8))
        #expect(json.arrayValue?.count == 3)

        let status = try await eventually("status of three") { () -> String? in
            let status = try await first.status()
            return status.contains("3 alive") ? status : nil
        }
        #expect(status.contains(first.gossip))
        let metrics = try await first.metrics()
        for line in [
            "regdns_gossip_members{state=\"alive\"} 3", "regdns_gossip_members{state=\"dead\"} 0",
            "regdns_gossip_health_score 0", "regdns_gossip_keys 0",
            "regdns_gossip_decrypt_failures_total{kind=\"packet\"} 0",
        ] {
            #expect(metrics.contains(line + "\n"), "\(line)")
        }

        last.server.process.signal(SIGTERM)
        let result = try await last.server.process.end()
        #expect(result.status == 0, "\(result.errors)")
        for node in nodes.prefix(2) {
            try await node.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "left")], within: .seconds(5))
        }
    }

    @Test("force-leave removes a dead member and rejects a live one")
    func forceLeave() async throws {
        let nodes = try await ClusterNode.cluster(3)
        let first = nodes[0]
        let early = try await first.sendRequest(.POST, "force-leave/n3")
        #expect(early.status == 409)
        #expect(early.headers.first(name: "Error-Detail")?.hasPrefix("n3 is alive") == true)
        #expect(try await first.sendRequest(.POST, "force-leave/n9").status == 404)
        nodes[2].server.process.signal(SIGKILL)
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "dead")])
        let status = try await eventually("a degradation") { () -> String? in
            let status = try await first.status()
            return status.contains("is dead") ? status : nil
        }
        #expect(status.contains("n3 at \(nodes[2].gossip) is dead"), "\(status)")
        #expect(try await first.sendRequest(.POST, "force-leave/n3").status == 200)
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "left")])
    }

    @Test("A node keeps serving standalone after it leaves")
    func leave() async throws {
        let nodes = try await ClusterNode.cluster(2)
        #expect(try await nodes[1].sendRequest(.POST, "leave").status == 200)
        try await nodes[0].waitForMembers([("n1", "alive"), ("n2", "left")], within: .seconds(5))
        #expect(try await nodes[1].sendRequest(.POST, "leave").status == 409)
        let refused = try await nodes[1].sendRequest(.POST, "force-leave/n1")
        #expect(refused.status == 409)
        #expect(String(decoding: refused.body, as: UTF8.self).contains("rejoin with POST /api/v1/cluster/join"))
        #expect(try await nodes[1].server.run("add", "web", "10.0.0.7:80").status == 0)
        #expect(try await nodes[1].server.run("lookup", "web.skydns.local").output == "10.0.0.7\n")
    }

    @Test("A node that left can rejoin, and becomes ready once it has synchronized")
    func resumeMembership() async throws {
        let nodes = try await ClusterNode.cluster(3)
        let (first, second, last) = (nodes[0], nodes[1], nodes[2])
        #expect(try await last.server.run("add", "old", "10.0.0.7:80", "--id", "a").status == 0)
        _ = try await first.waitUntilResolves("old", "10.0.0.7")
        let incarnation = try #require(try await first.incarnation(of: "n3"))
        #expect(try await last.sendRequest(.POST, "leave").status == 200)
        for node in [first, second] {
            try await node.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "left")])
        }
        #expect(try await last.server.get("/readyz") == 200)
        #expect(try await last.server.run("add", "alone", "10.0.0.8:80", "--id", "b").status == 0)
        #expect(try await first.server.run("add", "meanwhile", "10.0.0.9:80", "--id", "c").status == 0)
        #expect(try await first.server.run("delete", "old/a").status == 0)
        #expect(try await last.server.run("get", "old").status == 0)

        // Joining an unreachable address changes nothing and reports the failure.
        let silent = try await last.sendRequest(.POST, "join", #"{"addresses":["127.0.0.1:1"]}"#)
        #expect(silent.status == 502)
        #expect(String(decoding: silent.body, as: UTF8.self).contains("this node has not rejoined the cluster"))
        #expect(try await last.sendRequest(.POST, "leave").status == 409)
        #expect(try await last.server.get("/readyz") == 200)
        // Degradations are refreshed once per second.
        _ = try await eventually("the status reports standalone mode") {
            try await last.status().contains("standalone until it rejoins or restarts") ? true : nil
        }

        let joined = try await last.json(.POST, "join", #"{"addresses":["\#(second.gossip)"]}"#)
        #expect(joined.member("joined")?.arrayValue?.first?.stringValue == second.gossip)
        // The node becomes ready only after it has its peers' data.
        _ = try await eventually("ready again") { try await last.server.get("/readyz") == 200 ? true : nil }
        #expect(try await last.server.run("get", "meanwhile").status == 0)
        #expect(try await last.server.run("get", "old").status == 1)
        _ = try await last.waitUntilResolves("meanwhile", "10.0.0.9")
        for node in nodes {
            try await node.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "alive")])
            _ = try await node.waitUntilResolves("alone", "10.0.0.8")
            #expect(try #require(try await node.incarnation(of: "n3")) > incarnation)
        }
        _ = try await eventually("n3 is advertised as ready") { () -> Bool? in
            try await first.isReady("n3") ? true : nil
        }
        _ = try await eventually("nothing is degraded") { () -> Bool? in
            try await last.status().contains("this node has left") ? nil : true
        }
        // Leaving and rejoining can be repeated.
        #expect(try await last.sendRequest(.POST, "leave").status == 200)
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "left")])
        #expect(try await last.sendRequest(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#).status == 200)
        for node in nodes { try await node.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "alive")]) }
    }

    @Test("Nodes that start concurrently choose different revision markers even if they prefer the same one")
    func marks() async throws {
        let first = try await ClusterNode("n1")
        // The preferred marker is free when the nodes start, so all of them try it first.
        let wanted = RevisionMarker.preferred(of: "n2")
        #expect(wanted != RevisionMarker.preferred(of: "n1"))
        let names = (2...).lazy.map { "n\($0)" }.filter { RevisionMarker.preferred(of: $0) == wanted }.prefix(4)
        let others = try await withThrowingTaskGroup(of: ClusterNode.self) { group in
            for name in names { group.addTask { try await ClusterNode(name, join: [first]) } }
            return try await group.reduce(into: [first]) { $0.append($1) }
        }
        for node in others {
            try await node.waitForMembers(others.map { ($0.name, "alive") })
            let marks = try await eventually("\(node.name) knows all revision markers") { () -> [String]? in
                let marks = try await node.members().compactMap {
                    $0.member("metadata")?.member("m")?.stringValue
                }
                return marks.count == others.count ? marks : nil
            }
            #expect(Set(marks).count == others.count, "\(marks)")
            _ = try await eventually("\(node.name) reports no revision marker conflict") {
                try await node.status().contains("same etcd revision marker") ? nil : true
            }
        }
    }

    @Test("A node with the name of a live member fails to start and does not affect the cluster")
    func twin() async throws {
        let nodes = try await ClusterNode.cluster(2)
        for _ in 0..<2 {
            let result = try await RegdnsProcess.run([
                "serve", "--dns", "127.0.0.1:0", "--http", "off", "--etcd", "off", "--forward", "off", "--node", "n2",
                "--gossip", "127.0.0.1:0", "--join", nodes[0].gossip,
            ])
            #expect(result.status == 2, "\(result.errors)")
            let last = result.errors.split(separator: "\n").last ?? ""
            let expected = "regdns: --node n2: the name is already used by the live node at \(nodes[1].gossip); "
            #expect(last.hasPrefix(expected), "\(result.errors)")
            #expect(!result.output.contains("regdns ready"))
        }
        for node in nodes { try await node.waitForMembers([("n1", "alive"), ("n2", "alive")], within: .seconds(5)) }
        #expect(try await nodes[0].address(of: "n2") == nodes[1].gossip)
    }

    @Test("A killed node that restarts at a new address is ready only when its peers have accepted that address")
    func restartElsewhere() async throws {
        let nodes = try await ClusterNode.cluster(2)
        #expect(try await nodes[0].server.run("add", "web", "10.0.0.7:80").status == 0)
        nodes[1].server.process.signal(SIGKILL)
        let again = try await ClusterNode("n2", join: [nodes[0]])
        #expect(again.gossip != nodes[1].gossip)
        #expect(try await again.server.get("/readyz") == 200)
        _ = try await again.waitUntilResolves("web", "10.0.0.7")
        #expect(try await nodes[0].address(of: "n2") == again.gossip)
        let status = try await again.status()
        #expect(!status.contains("still list") && !status.contains("is also named"), "\(status)")
    }

    @Test("Two live nodes with the same name report the conflict, and one can leave without affecting the other")
    func servingTwins() async throws {
        let first = try await ClusterNode("n1")
        let twin = try await ClusterNode("n2", join: [first])
        let second = try await ClusterNode("n2")
        #expect(try await second.sendRequest(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#).status == 200)
        _ = try await second.server.process.error(containing: "another live node has the same name")
        let status = try await eventually("a degradation") { () -> String? in
            let status = try await second.status()
            return status.contains("is also named") ? status : nil
        }
        #expect(status.contains("\(twin.gossip) is also named n2;"), "\(status)")
        _ = try await eventually("n2 is advertised as ready") { () -> Bool? in
            try await first.isReady("n2") ? true : nil
        }
        let incarnation = try #require(try await first.incarnation(of: "n2"))
        #expect(try await second.sendRequest(.POST, "leave").status == 200)
        let back = try await second.sendRequest(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#)
        #expect(back.status == 409)
        let reason = back.headers.first(name: "Error-Detail") ?? ""
        #expect(reason.contains("\(twin.gossip) now uses this node's name, n2"), "\(reason)")
        #expect(try await second.server.get("/readyz") == 200)
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive")])
        #expect(try await first.address(of: "n2") == twin.gossip)
        #expect(try await first.incarnation(of: "n2") == incarnation, "n2 did not have to refute anything")
        second.server.process.signal(SIGTERM)
        #expect(try await second.server.process.end().status == 0)
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive")])
    }

    @Test("A node joins over HTTP, and unreachable or invalid addresses are reported")
    func join() async throws {
        let first = try await ClusterNode("n1")
        let second = try await ClusterNode("n2")
        let joined = try await second.json(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#)
        #expect(joined.member("joined")?.arrayValue?.first?.stringValue == first.gossip)
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive")])
        let silent = try await second.sendRequest(.POST, "join", #"{"addresses":["127.0.0.1:1"]}"#)
        #expect(silent.status == 502)
        for (body, detail) in [
            (#"{"addresses":[]}"#, "addresses: expected 1 to 64 HOST:PORT values, got 0"),
            (#"{"addresses":["a b"]}"#, #"addresses: "a b", expected HOST:PORT with a host that resolves"#),
            (#"{"addresses":"x"}"#, #"addresses: expected an array of strings, got "x""#),
            ("{", "body "),
        ] {
            let refused = try await second.sendRequest(.POST, "join", body)
            #expect(refused.status == 400)
            let shown = refused.headers.first(name: "Error-Detail") ?? ""
            #expect(shown.hasPrefix(detail), "\(shown)")
        }
    }

    @Test("Nodes discover each other through a shared directory and delete their files on exit")
    func directory() async throws {
        let folder = try TemporaryFolder()
        let first = try await ClusterNode("n1", ["--join-dir", folder.path])
        let second = try await ClusterNode("n2", ["--join-dir", folder.path])
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive")])
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
                == [first.gossip, second.gossip].sorted())
        second.server.process.signal(SIGTERM)
        #expect(try await second.server.process.end().status == 0)
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == [first.gossip])
    }

    @Test("A node with a data directory finds its cluster again without seeds")
    func candidates() async throws {
        let folder = try TemporaryFolder()
        let first = try await ClusterNode("n1")
        let second = try await ClusterNode("n2", join: [first], ["--data-dir", folder.path])
        try await first.waitForMembers([("n1", "alive"), ("n2", "alive")])
        _ = try await eventually("known peers are persisted") { () -> Bool? in
            let file = FileManager.default.contents(atPath: folder.path + "/gossip-peers.json") ?? Data()
            return String(decoding: file, as: UTF8.self).contains(first.gossip) ? true : nil
        }
        second.server.process.signal(SIGTERM)
        #expect(try await second.server.process.end().status == 0)
        let again = try await ClusterNode("n2", ["--data-dir", folder.path])
        try await again.waitForMembers([("n1", "alive"), ("n2", "alive")])
    }

    @Test("A node with --min-peers is not ready until the peers have joined")
    func minPeers() async throws {
        let ports = try await FreePorts.take(1)
        let process = try await RegdnsProcess([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:\(ports[0])", "--etcd", "off", "--forward", "off",
            "--gossip", "127.0.0.1:0", "--node", "n1", "--min-peers", "1",
        ])
        _ = try await process.error(containing: "0 of 1 required peers have joined (--min-peers)")
        let http = ServerClient(server: try ServerURL("http://127.0.0.1:\(ports[0])"), token: nil)
        let readiness = try await eventually("an answer") { () -> HTTPReply? in try? await http.send(.GET, "/readyz") }
        #expect(readiness.status == 503)
        let members = try JSONValue.parse(try await http.send(.GET, "/api/v1/cluster/members").body)
        let own = try #require(members.member("members")?.arrayValue?.first?.member("address")?.stringValue)
        let second = try await ClusterNode("n2", ["--join", own])
        let line = try await process.line(beginning: "regdns ready ")
        #expect(line.contains("gossip=\(own) node=n1"), "\(line)")
        #expect(try await http.send(.GET, "/readyz").status == 200)
        try await second.waitForMembers([("n1", "alive"), ("n2", "alive")])
    }

    @Test("A gossip port in use exits with status 2 and a line that names the flag")
    func busyPort() async throws {
        let first = try await ClusterNode("n1")
        let result = try await RegdnsProcess.run([
            "serve", "--dns", "127.0.0.1:0", "--http", "off", "--etcd", "off", "--forward", "off",
            "--gossip", first.gossip,
        ])
        #expect(result.status == 2)
        let last = result.errors.split(separator: "\n").last ?? ""
        #expect(last.hasPrefix("regdns: --gossip \(first.gossip): address already in use"), "\(result.errors)")
    }

    @Test("Without gossip, every cluster route explains how to enable it")
    func off() async throws {
        let server = try await RunningServer()
        let http = ServerClient(server: try ServerURL(server.http), token: nil)
        for path in ["members", "sync", "keys", "preserve", "events"] {
            let reply = try await http.send(.GET, "/api/v1/cluster/\(path)")
            #expect(reply.status == 409)
            #expect(String(decoding: reply.body, as: UTF8.self).contains("--gossip IP:PORT"))
        }
        let members = try await server.run("members")
        #expect(members.status == 1)
        #expect(members.errors.contains("start it with --gossip IP:PORT"), "\(members.errors)")
    }

    @Test("Membership events are streamed as they happen")
    func events() async throws {
        let first = try await ClusterNode("n1")
        let seen = OutputBuffer()
        let http = ServerClient(server: try ServerURL(first.server.http), token: nil)
        let reader = Task {
            var (_, body) = try await http.link.open(
                "/api/v1/cluster/events", headers: ["Accept": "text/event-stream"], readTimeout: .seconds(60))
            var parser = EventStreamParser()
            while let piece = try await body.next() {
                for event in parser.feed(piece.readableBytesView) {
                    seen.add(Data("\(event.name) \(event.data)\n".utf8))
                }
            }
        }
        defer { reader.cancel() }
        _ = try await seen.line(beginning: "ready", within: .seconds(10))
        let second = try await ClusterNode("n2", join: [first])
        let joined = try await seen.line(beginning: #"joined {"node":"n2""#, within: .seconds(20))
        #expect(joined.contains(#""address":"\#(second.gossip)""#), "\(joined)")
        second.server.process.signal(SIGTERM)
        _ = try await seen.line(beginning: #"left {"node":"n2""#, within: .seconds(20))
    }
}

extension ClusterNode {
    /// Waits until `service` resolves to `address`.
    fileprivate func waitUntilResolves(_ service: String, _ address: String) async throws -> Bool {
        try await eventually("\(name) resolves \(service)") { () -> Bool? in
            try await server.run("lookup", "\(service).skydns.local").output == "\(address)\n" ? true : nil
        }
    }

    private func member(_ name: String) async throws -> JSONValue? {
        try await members().first { $0.member("name")?.stringValue == name }
    }

    /// Returns the address that this node has for a member.
    fileprivate func address(of member: String) async throws -> String? {
        try await self.member(member)?.member("address")?.stringValue
    }

    /// Returns whether this node lists a member as ready.
    fileprivate func isReady(_ member: String) async throws -> Bool {
        try await self.member(member)?.member("ready")?.boolValue == true
    }

    /// Returns the incarnation that this node has for a member.
    fileprivate func incarnation(of member: String) async throws -> Int64? {
        try await self.member(member)?.member("incarnation")?.int64Value
    }
}

extension JSONValue {
    /// The text of a number.
    fileprivate var doubleText: String? {
        if case .number(let text) = self { text } else { nil }
    }
}
