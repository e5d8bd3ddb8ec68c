import Foundation
import HealthChecks
import JSON
import RegistryStore
import Settings
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Service definition files", .timeLimit(.minutes(1)))
struct ServiceFileTests {
    private static let node = NodeRecord(name: "n1", address: "10.0.0.1")

    private func definitions(_ texts: String...) throws -> ServiceDefinitions {
        ServiceDefinitions(try texts.map { try ServiceFile(path: "a.json", text: Array($0.utf8), on: Self.node) })
    }

    private func ids(_ list: String, _ fixture: ConsulFixture) async throws -> [String] {
        guard case .object(let fields) = try await fixture.json("/v1/agent/\(list)") else { return [] }
        return fields.map(\.0).sorted()
    }

    private static let errors: [(text: String, error: String)] = [
        ("{\n\"service\": {,}}", "a.json:2: invalid JSON"),
        (#"{"services":["web"]}"#, #"a.json:1: invalid JSON: expected an object in "services""#),
        (
            "{\"services\":[{\"name\":\"a\"},\n{\"name\":\"b\",\"prot\":1}]}",
            #"a.json:2: services[1]: unknown field "prot""#
        ),
        (#"{"check":{"id":"c","args":["true"],"interval":"1s"}}"#, "a.json:1: check: regdns does not support script"),
        (#"{"check":{"id":"c","tcp":"10.9.9.9:1","interval":"1s"}}"#, "a.json:1: check: Invalid check: the target"),
        (#"{"node_meta":{"a b":"c"}}"#, "a.json:1: node_meta: Invalid node metadata"),
    ]

    @Test("An error names the file, the line and the definition", arguments: errors)
    func invalid(text: String, expected: String) {
        let error = #expect(throws: UserError.self) {
            try definitions(text).validate(on: Self.node, policy: TargetPolicy())
        }
        #expect(error?.summary.hasPrefix(expected) == true, "\(String(describing: error))")
    }

    @Test("What no file defines is removed after a restart, and what clients registered stays")
    func restart() async throws {
        let first = try ConsulFixture()
        var writer = ServiceFileWriter(api: first.api)
        writer.use(
            try definitions(
                #"{"services":[{"name":"db"},{"name":"web","check":{"id":"own","ttl":"1h"}}]}"#,
                #"{"checks":[{"id":"disk","ttl":"1h"},{"id":"late","ttl":"1h","service_id":"client"}]}"#),
            isReload: true)
        #expect(await writer.write().count == 1, "the service of one check does not exist yet")
        try await first.register(#"{"Name":"client"}"#)
        try await first.put("/v1/agent/service/maintenance/web?enable=true")
        #expect(await writer.write().isEmpty)
        #expect(try await ids("checks", first) == ["_service_maintenance:web", "disk", "late", "own"])

        let second = try ConsulFixture(clock: first.clock, registry: first.registry)
        writer = ServiceFileWriter(api: second.api)
        writer.use(try definitions(#"{"service":{"name":"web"}}"#), isReload: true)
        #expect(await writer.write().isEmpty)
        #expect(try await ids("services", second) == ["client", "web"])
        #expect(try await ids("checks", second) == ["_service_maintenance:web"])
    }

    @Test("A service that a client deregistered returns only on a reload")
    func reload() async throws {
        let fixture = try ConsulFixture()
        var writer = ServiceFileWriter(api: fixture.api)
        for (isReload, exists) in [(true, true), (false, false), (true, true)] {
            writer.use(try definitions(#"{"service":{"name":"web"}}"#), isReload: isReload)
            #expect(await writer.write().isEmpty)
            #expect((fixture.entry() != nil) == exists)
            _ = await fixture.send(.put, "/v1/agent/service/deregister/web")
        }
    }

    @Test("A change is loaded once it is stable, and a broken file or directory retains its definitions")
    func loading() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "regdns-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        func write(_ name: String, _ text: String) throws {
            try Data(text.utf8).write(to: folder.appending(path: name))
        }
        var loader = ServiceFileLoader(node: Self.node, policy: TargetPolicy())
        func scan() -> ServiceFileLoader.Outcome { loader.scan([folder.path], isForced: false) }

        try write("a.json", #"{"server":true,"service":{"name":"a"}}"#)
        try write("b.hcl", "")
        #expect([scan(), scan(), scan()] == [.changing, .loaded, .unchanged])
        #expect(loader.warnings.count == 2 && loader.errors.isEmpty)
        try write("a.json", "{")
        try write("c.json", #"{"service":{"name":"c"}}"#)
        #expect([scan(), scan()] == [.changing, .loaded])
        #expect(loader.definitions.services.keys.sorted() == ["a", "c"] && loader.errors.count == 1)
        try FileManager.default.removeItem(at: folder)
        #expect([scan(), scan()] == [.changing, .loaded])
        #expect(loader.definitions.services.count == 2 && loader.errors.first?.why == "does not exist")
    }
}
