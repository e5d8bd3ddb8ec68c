import HealthChecks
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("The target of a check is verified at each probe", .timeLimit(.minutes(1)))
struct CheckTargetTests {
    private static let signer: ConsulAPI.CheckSigner = { SHA256.hex($0, digits: 32) }
    private static let service = #"{"Name":"web","Address":"10.1.0.1","Check":{"TCP":"127.0.0.1:80","Interval":"1s"}}"#

    private static func register(_ body: String = service, at fixture: ConsulFixture) async throws -> Entry {
        let response = await fixture.send(.put, "/v1/agent/service/register", body, peer: "127.0.0.1")
        try #require(response.status == .ok, "\(response.text)")
        return try #require(fixture.registry.entry(namespace: .default, id: "n1:web"))
    }

    /// Returns whether the check is scheduled with a target that the policy allows.
    private static func isProbed(_ fixture: ConsulFixture) async throws -> Bool {
        await fixture.reconcile()
        let target = try #require(fixture.scheduler.targets.first)
        return (try? fixture.scheduler.policy.validate(target)) != nil
    }

    /// The registration of an entry after replacing text in its stored value.
    private static func edited(_ entry: Entry, _ text: String, _ replacement: String) throws -> Registration {
        let value = String(decoding: SkyDNSMessage.encode(try #require(entry.registration)), as: UTF8.self)
        try #require(value.contains(text), "\(value)")
        return try SkyDNSMessage.decode(Array(value.replacing(text, with: replacement).utf8))
    }

    private static func store(_ value: PutValue, at key: [UInt8], in fixture: ConsulFixture) throws {
        try fixture.registry.apply([.put(namespace: .default, key: key, value: value, lease: .permanent)])
    }

    @Test("A loopback check written as an etcd key is not probed after the Consul API rewrites the entry")
    func etcdKey() async throws {
        let original = try await Self.register(at: try ConsulFixture())
        let fixture = try ConsulFixture()
        try Self.store(.bytes(SkyDNSMessage.encode(try #require(original.registration))), at: original.key, in: fixture)
        await fixture.reconcile()
        #expect(fixture.scheduler.targets.isEmpty)
        try await fixture.put("/v1/agent/service/maintenance/web?enable=true")
        #expect(try await Self.isProbed(fixture) == false)

        // Nor does an export, imported by a local client, make the check local.
        let entry = try #require(fixture.registry.entry(namespace: .default, id: "n1:web"))
        let extra = try JSONValue.parse(try #require(fixture.api.exportedExtra(of: entry)))
        #expect(extra.at("Checks 0 Registrant")?.stringValue == "remote")
        let target = try ConsulFixture()
        try await target.api.importInstance(
            try #require(entry.registration), lease: .permanent, isLocalClient: true, in: .default)
        let imported = try #require(target.api.changes.record(ofService: "n1:web", in: .default))
        #expect(imported.checks.first?.registrant == "remote")
    }

    @Test("A loopback check stored by an earlier version is still probed")
    func earlierVersion() async throws {
        let entry = try await Self.register(at: try ConsulFixture())
        let fixture = try ConsulFixture()
        try Self.store(.registration(try Self.edited(entry, #","Registrant":"local""#, "")), at: entry.key, in: fixture)
        #expect(try await Self.isProbed(fixture))
    }

    @Test("In a store that clients can write, only the signed check is probed", arguments: ["80", "81"])
    func signature(port: String) async throws {
        let entry = try await Self.register(at: try ConsulFixture(checkSigner: Self.signer))
        let restarted = try ConsulFixture(checkSigner: Self.signer)
        let copy = try Self.edited(entry, "127.0.0.1:80", "127.0.0.1:\(port)")
        try Self.store(.registration(copy), at: entry.key, in: restarted)
        #expect(try await Self.isProbed(restarted) == (port == "80"))
    }

    @Test("In such a store, an unsigned mark counts for nothing", arguments: [nil, "local"] as [String?])
    func unsigned(mark: String?) async throws {
        let record = try #require(ServiceRecord(try await Self.register(at: try ConsulFixture())))
        var check = try #require(record.checks.first)
        check.registrant = mark
        #expect(!CheckRegistrants(node: "n1", sign: Self.signer).isLocal(check, of: record.checkSubject, in: .default))
    }

    @Test("A check that a service keeps when it moves does not probe the old address")
    func moved() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(
            #"{"Name":"web","Address":"10.1.0.1","Check":{"TCP":"10.1.0.1:80","Interval":"1s"}}"#)
        try await fixture.register(#"{"Name":"web","Address":"10.1.0.2"}"#)
        #expect(try await Self.isProbed(fixture) == false)
    }

    @Test("A remote client's check of a host name may not probe loopback")
    func remoteName() async throws {
        let fixture = try ConsulFixture()
        let body = #"{"Name":"web","Address":"web.example","Check":{"TCP":"web.example:80","Interval":"1s"}}"#
        #expect(await fixture.send(.put, "/v1/agent/service/register", body, peer: "10.7.0.1").status == .ok)
        await fixture.reconcile()
        #expect(fixture.scheduler.targets.map(\.hasLocalRegistrant) == [false])
    }

    @Test("A file cannot authorize a node's loopback check", arguments: [true, false])
    func importedNode(isLocal: Bool) async throws {
        let source = try ConsulFixture()
        let body = #"{"Name":"front","TCP":"127.0.0.1:80","Interval":"1s"}"#
        #expect(await source.send(.put, "/v1/agent/check/register", body, peer: "127.0.0.1").status == .ok)
        #expect(try await Self.isProbed(source))
        let entry = try #require(source.api.changes.node("n1", in: .default)?.entry)
        let fixture = try ConsulFixture()
        let (field, value) = try #require(source.api.exportedRecord(entry))
        try await fixture.api.importRecord(field: field, value: value, isLocalClient: isLocal, in: .default)
        #expect(try await Self.isProbed(fixture) == isLocal)
    }

    @Test("Only a local client can import a loopback check")
    func importing() async throws {
        let registration = try #require(try await Self.register(at: try ConsulFixture()).registration)
        let fixture = try ConsulFixture(checkSigner: Self.signer)
        await #expect(throws: APIError.self) {
            try await fixture.api.importInstance(registration, lease: .permanent, isLocalClient: false, in: .default)
        }
        try await fixture.api.importInstance(registration, lease: .permanent, isLocalClient: true, in: .default)
        #expect(try await Self.isProbed(fixture))
    }
}
