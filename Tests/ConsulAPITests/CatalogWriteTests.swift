import HealthChecks
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import ConsulAPI
@testable import HTTPServer

@Suite("Catalog writes", .timeLimit(.minutes(1)))
struct CatalogWriteTests {
    private static let nodeID = "abcdef01-2222-3333-4444-555555555555"

    private let fixture: ConsulFixture

    init() throws { fixture = try ConsulFixture() }

    private func write(_ fields: String, node: String = "far", address: String = "10.1.0.1") async throws {
        try await fixture.put("/v1/catalog/register", #"{"Node":"\#(node)","Address":"\#(address)",\#(fields)}"#)
    }

    private func list(_ path: String, _ field: String) async throws -> [String] {
        try await fixture.json("/v1/\(path)").arrayValue?.compactMap { $0.at(field)?.stringValue } ?? []
    }

    @Test(
        "A change of a node lets other tasks run between its services",
        arguments: [("10.1.0.1", #""Check":{"Name":"disk","Status":"critical"}"#), ("10.1.0.2", #""ID":"""#)])
    func sharesItsThread(address: String, fields: String) async throws {
        for number in 0..<10 { try await write(#""Service":{"Service":"s\#(number)"}"#) }
        let (thread, start) = (ThreadExecutor(label: "test"), fixture.registry.revision)
        func changedCount() -> Int { fixture.registry.instances(namespace: .default).count { $0.modRevision > start } }
        let seen = try await withTaskExecutorPreference(thread) {
            async let change: Void = write(fields, address: address)
            var seen: Set<Int> = []
            while !seen.contains(10), !Task.isCancelled {
                await Task.yield()
                seen.insert(changedCount())
            }
            try await change
            return seen
        }
        #expect(!seen.isDisjoint(with: 1..<10))
    }

    private func supervise(after milliseconds: Int64) async {
        let api = fixture.api
        api.inventory.refresh()
        fixture.clock.advance(milliseconds: milliseconds)
        var failures = AgentFailures(changes: api.changes, inventory: api.inventory, membership: api.membership)
        let failure = await api.superviseOnce(&failures)
        #expect(failure == nil)
    }

    @Test("A check ID moves between a node and its services", arguments: ["far", "n1"])
    func uniqueCheckIDs(node: String) async throws {
        try await write(#""Check":{"CheckID":"c"}"#, node: "other")
        for name in ["a", "b"] { try await write(#""Service":{"Service":"\#(name)"}"#, node: node) }
        for owners in [["a"], ["b"], [""], ["a"], ["", "b"]] {
            let checks = owners.map { #"{"CheckID":"c","ServiceID":"\#($0)"}"# }.joined(separator: ",")
            try await write(#""Checks":[\#(checks)]"#, node: node)
            #expect(try await list("health/state/critical?filter=Node==\(node)", "ServiceID") == [owners.last ?? ""])
        }
        #expect(try await list("health/node/other", "CheckID") == ["c"])
    }

    @Test("Registering a node's ID under another name replaces the node")
    func rename() async throws {
        try await write(#""ID":"\#(Self.nodeID)","Service":{"Service":"db"}"#)
        try await write(#""ID":"\#(Self.nodeID)""#, node: "FAR")
        #expect(fixture.entry("far:db") != nil)
        try await write(#""ID":"\#(Self.nodeID.uppercased())""#, node: "renamed")
        #expect(try await list("catalog/nodes", "Node") == ["n1", "renamed"])
        #expect(fixture.entry("far:db") == nil)
    }

    @Test("The name of a running agent is reserved for its ID")
    func reservedName() async throws {
        let body = #"{"Node":"n1","Address":"10.0.0.1","ID":"\#(Self.nodeID)"}"#
        let response = await fixture.send(.put, "/v1/catalog/register", body)
        #expect(response.status == .internalServerError && response.text.contains("Node name n1 is reserved"))
        try await write(#""ID":"\#(NodeRecord.derivedID(of: "n1"))""#, node: "n1")
    }

    @Test("A catalog write does not move an agent or its services")
    func agentAddress() async throws {
        try await fixture.register(#"{"Name":"web"}"#)
        for address in ["10.1.0.1", "10.1.0.2"] {
            try await write(#""Service":{"Service":"db"}"#, node: "n1", address: address)
        }
        #expect(try await list("catalog/nodes", "Address") == ["10.0.0.1"])
        for id in ["n1:web", "n1:db"] { #expect(fixture.entry(id)?.registration?.host.text == "10.0.0.1") }
    }

    @Test("An agent reverts a catalog write, except for the tags with EnableTagOverride", arguments: [false, true])
    func tagOverride(isEnabled: Bool) async throws {
        try await fixture.register(
            #"{"Name":"web","Tags":["own"],"Port":1,"Meta":{"k":"v"},"EnableTagOverride":\#(isEnabled)}"#)
        let registered = try await fixture.json("/v1/agent/services")
        for tag in ["first", "new"] {
            try await write(#""Service":{"Service":"web","Tags":["\#(tag)"],"Port":2}"#, node: "n1")
        }
        await supervise(after: ConsulAPI.resyncMilliseconds - 1)
        #expect(try await list("catalog/service/web", "ServiceTags 0") == ["new"])
        #expect(try await fixture.json("/v1/agent/services") == registered)

        await supervise(after: 1)
        let tag = isEnabled ? "new" : "own"
        #expect(try await list("catalog/service/web", "ServiceTags 0") == [tag])
        #expect(try await list("catalog/service/web", "ServiceMeta k") == ["v"])
        #expect(try await fixture.json("/v1/agent/service/web").at("Tags 0") == .string(tag))
        #expect(fixture.entry()?.registration?.port == 1)
        let revision = fixture.registry.revision
        await supervise(after: ConsulAPI.resyncMilliseconds)
        #expect(fixture.registry.revision == revision && fixture.api.inventory.overwrittenSince.isEmpty)
    }

    @Test("A new registration at the agent is not reverted")
    func registrationAfterCatalogWrite() async throws {
        try await fixture.register(#"{"Name":"web","Port":1}"#)
        try await write(#""Service":{"Service":"web","Port":2}"#, node: "n1")
        try await fixture.register(#"{"Name":"web","Port":3}"#)
        await supervise(after: ConsulAPI.resyncMilliseconds)
        #expect(fixture.entry()?.registration?.port == 3)
    }

    @Test(
        "An agent's check still accepts heartbeats after a catalog write",
        arguments: [("", ""), ("web", ""), ("web", #","Service":{"Service":"web"}"#)])
    func agentCheck(service: String, moreFields: String) async throws {
        try await fixture.register(#"{"Name":"web"}"#)
        try await fixture.put("/v1/agent/check/register", #"{"Name":"c","TTL":"1m","ServiceID":"\#(service)"}"#)
        try await write(
            #""Check":{"CheckID":"c","ServiceID":"\#(service)","Status":"warning"}\#(moreFields)"#, node: "n1")
        #expect(try await list("health/state/warning", "CheckID") == ["c"])
        try await fixture.put("/v1/agent/check/pass/c")
    }

    @Test("A check definition may have node-consul's durations and unknown fields")
    func definitionFields() async throws {
        try await write(#""Check":{"Name":"c","Definition":{"TCP":"h:1","IntervalDuration":"5s","Other":1}}"#)
        #expect(try await list("health/node/far", "Definition Interval") == ["5s"])
    }

    @Test("A probe without a host goes to this machine", arguments: ["TCP", "GRPC", "HTTP"])
    func defaultHost(field: String) throws {
        let body = #"{"Name":"c","Interval":"1s","\#(field)":"\#(field == "HTTP" ? "http://" : ""):8080"}"#
        let check = try Check(agent: try ServiceRecord.members(of: Array(body.utf8)), id: nil, name: nil)
        let probe = try #require(ProbeDefinition(check))
        #expect(probe.check.host == "127.0.0.1" && probe.check.port == 8080 && probe.needsLocalRegistrant)
    }

    @Test("A definition file may have HCL blocks as arrays of one object")
    func convertedFile() throws {
        let text = #"{"service":[{"name":"a","meta":[{"k":"v"}],"check":[{"ttl":"1s"}],"checks":[{"ttl":"2s"}]}]}"#
        let file = try ServiceFile(path: "a.json", text: Array(text.utf8), on: fixture.api.changes.agentNode)
        let record = try #require(file.services.first).record
        #expect(record.meta.map(\.text) == ["v"] && record.checks.map(\.ttl) == [1_000, 2_000])
    }
}
