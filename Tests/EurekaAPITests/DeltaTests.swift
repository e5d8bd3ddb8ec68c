import JSON
import Metrics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EurekaAPI
@testable import HTTPServer

struct DeltaTests {
    /// A client's cache, which maps `application/instance` to its status.
    private struct Client {
        var statuses: [String: String] = [:]

        mutating func read(_ list: JSONValue, isWhole: Bool) {
            if isWhole { statuses = [:] }
            for application in list.at("applications.application")?.arrayValue ?? [] {
                for instance in application.member("instance")?.arrayValue ?? [] {
                    let name =
                        (application.member("name")?.stringValue ?? "") + "/"
                        + (instance.member("instanceId")?.stringValue ?? "")
                    let isGone = instance.member("actionType")?.stringValue == "DELETED"
                    statuses[name] = isGone ? nil : instance.member("status")?.stringValue
                }
            }
        }

        var hash: String {
            Dictionary(grouping: statuses.values) { $0 }.sorted { $0.key < $1.key }
                .map { "\($0.key)_\($0.value.count)_" }.joined()
        }
    }

    @Test("Applying a delta brings a client's cache up to date")
    func following() async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("web", "i1")
        try await fixture.register("web", "i2")
        var client = Client()
        let whole = try await fixture.json("/eureka/apps")
        client.read(whole, isWhole: true)
        #expect(client.statuses == ["WEB/i1": "UP", "WEB/i2": "UP"])
        _ = await fixture.send(.put, "/eureka/apps/WEB/i1/status?value=DOWN")
        _ = await fixture.send(.delete, "/eureka/apps/WEB/i2")
        try await fixture.register("db", "i3")
        _ = await fixture.send(
            .post, "/api/v1/instances", #"{"service_name":"n","endpoint":{"type":"tcp","value":"10.0.0.1:1"}}"#)
        let changes = try await fixture.json("/eureka/apps/delta")
        client.read(changes, isWhole: false)
        #expect(client.statuses.count == 3)
        #expect(client.statuses["WEB/i1"] == "DOWN")
        #expect(changes.at("applications.apps__hashcode")?.stringValue == client.hash)
        #expect(client.hash == "DOWN_1_UP_2_")
        let version = changes.at("applications.versions__delta")?.stringValue
        #expect(version != whole.at("applications.versions__delta")?.stringValue)
        // The version stays the same while nothing changes.
        let again = try await fixture.json("/eureka/apps")
        #expect(again.at("applications.versions__delta")?.stringValue == version)
    }

    @Test("Changes stay in the delta for three minutes")
    func window() async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("web", "i1", #","leaseInfo":{"durationInSecs":600}"#)
        for second in stride(from: 0, through: 420, by: 30) {
            let changes = try await fixture.json("/eureka/apps/delta")
            let count = changes.at("applications.application")?.arrayValue?.count
            if second <= 150 { #expect(count == 1, "after \(second) s") }
            if second >= 240 { #expect(count == 0, "after \(second) s") }
            #expect(changes.at("applications.apps__hashcode")?.stringValue == "UP_1_")
            fixture.clock.advance(milliseconds: 30_000)
        }
    }

    /// The hash code and the number of instances in the default namespace's delta.
    private func delta(_ fixture: EurekaFixture) async throws -> String {
        let changes = try await fixture.json("/eureka/apps/delta")
        var client = Client()
        client.read(changes, isWhole: false)
        return (changes.at("applications.apps__hashcode")?.stringValue ?? "") + " with \(client.statuses.count)"
    }

    private func put(_ value: String, at key: String, in namespace: Namespace, _ registry: Registry) throws {
        try registry.apply([
            .put(namespace: namespace, key: Array(key.utf8), value: .bytes(Array(value.utf8)), lease: .permanent)
        ])
    }

    /// Changes one instance repeatedly.
    private func churn(_ count: Int, in namespace: Namespace, _ registry: Registry) throws {
        let key = registry.layout.primaryKey(service: "busy", id: "one")
        for number in 0..<count {
            let attributes = InstanceAttributes(
                service: "busy", id: "one", tags: [], status: "UP", endpointType: "tcp", endpoint: "h:\(number)",
                metadata: nil, extra: nil, origin: EurekaInstance.origin)
            let registration = Registration(host: .ipv4(0x0a00_0001), port: 1, instance: attributes)
            try registry.apply([
                .put(namespace: namespace, key: key, value: .registration(registration), lease: .permanent)
            ])
        }
    }

    @Test("Other tenants, plain keys and compaction do not affect the delta, even if the store's history overflows")
    func isolation() async throws {
        var limits = RegistryLimits()
        limits.feedEvents = 16
        let fixture = try EurekaFixture(limits: limits)
        try await fixture.register("web", "i1")
        try await fixture.register("web", "i2")
        var client = Client()
        client.read(try await fixture.json("/eureka/apps"), isWhole: true)
        _ = await fixture.send(.delete, "/eureka/apps/WEB/i2")
        try churn(DeltaLog.maxChanges + 1, in: Namespace("other"), fixture.registry)
        for number in 0...DeltaLog.maxChanges { try put("\(number)", at: "/counter", in: .default, fixture.registry) }
        try fixture.registry.compact(through: fixture.registry.revision)
        let changes = try await fixture.json("/eureka/apps/delta")
        client.read(changes, isWhole: false)
        #expect(client.statuses == ["WEB/i1": "UP"])
        #expect(changes.at("applications.apps__hashcode")?.stringValue == "UP_1_")
    }

    @Test("Large replaced values count towards the memory limit")
    func memoryLimit() async throws {
        let fixture = try EurekaFixture()
        let padding = String(repeating: "x", count: 200_000)
        for port in 1...(DeltaLog.maxBytes / padding.utf8.count + 2) {
            let value = #"{"host":"10.0.0.1","port":\#(port),"padding":"\#(padding)"}"#
            try put(value, at: "/skydns/local/skydns/busy/one", in: .default, fixture.registry)
        }
        #expect(try await delta(fixture) == "INCOMPLETE_1_ with 0")
    }

    @Test("A namespace over its limit gets an incomplete delta until the dropped changes leave the window")
    func overflow() async throws {
        let fixture = try EurekaFixture()
        try churn(DeltaLog.maxChanges + 1, in: .default, fixture.registry)
        fixture.clock.advance(milliseconds: DeltaLog.windowMilliseconds - 1)
        try await fixture.register("web", "i1")
        #expect(try await delta(fixture) == "INCOMPLETE_1_ with 0")
        fixture.clock.advance(milliseconds: 1)
        #expect(try await delta(fixture) == "UP_2_ with 1")
    }

    @Test("The log starts with the store's history, and is incomplete for one window if that is compacted")
    func initialHistory() throws {
        let fixture = try EurekaFixture()
        try churn(3, in: .default, fixture.registry)
        let complete = DeltaLog(observing: fixture.registry, clock: fixture.clock.registryClock)
        #expect(complete.changes(in: .default)?.count == 3)
        try fixture.registry.compact(through: fixture.registry.revision)
        let late = DeltaLog(observing: fixture.registry, clock: fixture.clock.registryClock)
        #expect(late.changes(in: .default) == nil)
        fixture.clock.advance(milliseconds: DeltaLog.windowMilliseconds)
        #expect(late.changes(in: .default)?.isEmpty == true)
    }

    @Test("Listing an external store again makes the log incomplete")
    func relisting() throws {
        let fixture = try EurekaFixture()
        let log = DeltaLog(observing: fixture.registry, clock: fixture.clock.registryClock)
        log.registryDidChange(ChangeBatch(revision: 7, changes: [], restarts: true))
        #expect(log.changes(in: .default) == nil)
    }

    @Test("Metrics count retained and dropped changes, and idle namespaces are freed")
    func metrics() throws {
        let fixture = try EurekaFixture()
        let log = DeltaLog(observing: fixture.registry, clock: fixture.clock.registryClock)
        try churn(DeltaLog.maxChanges + 2, in: Namespace("other"), fixture.registry)
        #expect(log.metrics().flatMap(\.samples).map(\.value) == [Double(DeltaLog.maxChanges), 2])
        fixture.clock.advance(milliseconds: DeltaLog.windowMilliseconds)
        #expect(log.metrics().flatMap(\.samples).map(\.value) == [0, 2])
    }
}
