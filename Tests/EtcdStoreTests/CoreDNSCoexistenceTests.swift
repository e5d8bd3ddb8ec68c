import EtcdMessages
import Foundation
import RegistryStore
import Testing

@testable import EtcdStore

/// Tests what CoreDNS or SkyDNS would resolve from the same cluster. They read only keys and values, and know nothing
/// of status or tags.
@Suite("Sharing a cluster with CoreDNS and SkyDNS", .serialized)
struct CoreDNSCoexistenceTests {
    /// A value as CoreDNS and SkyDNS decode it. One that fails to decode breaks every name above it.
    private struct PeerService: Decodable {
        let host: String?
        let port: Int?
        let priority: Int?
        let weight: Int?
        let text: String?
        let mail: Bool?
        let ttl: UInt32?
        let targetstrip: Int?
        let group: String?

        static let fields = ["host", "port", "priority", "weight", "text", "mail", "ttl", "targetstrip", "group"]
    }

    /// Returns the hosts of every name in skydns.local, keyed by path below the domain. A name includes the hosts of
    /// all keys below it.
    private func names(_ probe: EtcdProbe) async throws -> [String: Set<String>] {
        var names: [String: Set<String>] = [:]
        for pair in try await probe.range("/skydns/local/skydns/").kvs {
            let service = try JSONDecoder().decode(PeerService.self, from: pair.value)
            let members = try #require(try JSONSerialization.jsonObject(with: pair.value) as? [String: Any])
            // Go matches field names case-insensitively.
            let strangers = members.keys.filter { !PeerService.fields.contains($0) }
            #expect(strangers.allSatisfy { !PeerService.fields.contains($0.lowercased()) })
            // SkyDNS treats a value without a host as pointing to the root, which returns everything.
            let host = try #require(service.host)
            let labels = String(decoding: pair.key, as: UTF8.self).split(separator: "/").dropFirst(3)
            for count in 1...labels.count {
                names[labels.prefix(count).joined(separator: "/"), default: []].insert(host)
            }
        }
        return names
    }

    private func withStore(_ body: (StoreFixture, EtcdProbe) async throws -> Void) async throws {
        let cluster = try await EtcdCluster(1)
        let probe = EtcdProbe(cluster.members[0])
        let fixture = try StoreFixture([cluster.members[0].endpoint])
        try await fixture.untilLive()
        try await body(fixture, probe)
        try await fixture.untilEqual(probe)
        await fixture.stop()
    }

    private let lease = LeaseRequest.own(milliseconds: 60_000)

    @Test("Instances resolve by service, tag and ID, unless regdns would not resolve them")
    func sameNames() async throws {
        try await withStore { fixture, probe in
            for intent in [
                fixture.registration("web", "i1", tags: ["east", "v1"], host: "10.0.0.1", lease: lease),
                fixture.registration("web", "i2", tags: ["west", "v1"], host: "2001:db8::2", lease: lease),
                fixture.registration("web", "i3", tags: ["east"], status: "STARTING", host: "10.0.0.3", lease: lease),
                fixture.registration("named", "n", host: "web.skydns.local", lease: lease),
                // The endpoint is not a host.
                fixture.registration("opaque", "o", tags: ["east"], host: "", lease: lease),
                // The names are not valid DNS labels.
                fixture.registration(
                    "My_App.Name", "Inst.One", tags: ["East", "v1.2"], host: "10.0.0.4", lease: lease),
            ] { try await fixture.store.apply([intent]) }
            var wanted: [String: Set<String>] = [
                "web": ["10.0.0.1", "2001:db8::2"], "web/i1": ["10.0.0.1"], "web/i2": ["2001:db8::2"],
                "east/web": ["10.0.0.1"], "east/web/i1": ["10.0.0.1"], "west": ["2001:db8::2"],
                "west/web": ["2001:db8::2"], "west/web/i2": ["2001:db8::2"], "v1": ["10.0.0.1", "2001:db8::2"],
                "v1/web": ["10.0.0.1", "2001:db8::2"], "v1/web/i1": ["10.0.0.1"], "v1/web/i2": ["2001:db8::2"],
                "named": ["web.skydns.local"], "named/n": ["web.skydns.local"], "east": ["10.0.0.1", "10.0.0.4"],
            ]
            for path in ["my_app-name", "east/my_app-name", "v1-2/my_app-name"] {
                wanted[path] = ["10.0.0.4"]
                wanted[path + "/inst-one"] = ["10.0.0.4"]
            }
            // The primary key, which is not a name that regdns serves.
            for path in ["My_App.Name", "My_App.Name/Inst.One"] { wanted[path] = ["10.0.0.4"] }
            wanted["v1-2"] = ["10.0.0.4"]
            #expect(try await names(probe) == wanted)
            for id in ["i1", "i2", "i3", "n", "o", "Inst.One"] {
                let entry = try #require(fixture.registry.entry(namespace: .default, id: id))
                #expect(entry.storedValue == nil, "\(id) is a registration, not a raw value")
                #expect(entry.lease != nil)
                try await fixture.store.renew(namespace: .default, id: id)
            }
            #expect(fixture.registry.instances(namespace: .default, service: "web").count == 3)
        }
    }

    @Test("An instance's names disappear while it is not UP, and return afterwards")
    func outOfService() async throws {
        try await withStore { fixture, probe in
            let up: Set<String> = ["web", "web/i1", "east", "east/web", "east/web/i1"]
            var previous: Entry?
            for (status, lease) in [
                ("UP", lease), ("OUT_OF_SERVICE", .suspended(milliseconds: 60_000)), ("UP", lease), ("STARTING", lease),
                ("OUT_OF_SERVICE", .suspended(milliseconds: 60_000)), ("STARTING", lease), ("UP", lease), ("UP", lease),
            ] {
                // Update the way the HTTP API does.
                var intents: [Intent] = []
                let key = fixture.layout.primaryKey(service: "web", id: "i1")
                if let previous, previous.key != key {
                    intents.append(.delete(namespace: .default, key: previous.key, preconditions: [.exists]))
                }
                intents.append(
                    fixture.registration(
                        "web", "i1", tags: ["east"], status: status, lease: lease,
                        preconditions: previous?.key == key ? [.exists] : []))
                try await fixture.store.apply(intents)
                let entry = try #require(fixture.registry.entry(namespace: .default, id: "i1"))
                #expect(entry.instance?.status == status)
                #expect(entry.storedValue == nil)
                #expect((entry.lease == nil) == (status == "OUT_OF_SERVICE"))
                try await fixture.store.renew(namespace: .default, id: "i1")
                #expect(try await Set(names(probe).keys) == (status == "UP" ? up : []), "\(status)")
                let keys = try await probe.range("/skydns/").kvs.count
                #expect(keys == (status == "UP" ? 2 : 1), "no key of the previous status remains")
                #expect(fixture.registry.instances(namespace: .default, service: "web").count == 1)
                previous = entry
            }
            // Register again unconditionally, then delete the hidden key.
            try await fixture.store.apply([
                fixture.registration("web", "i1", status: "OUT_OF_SERVICE", lease: .suspended(milliseconds: 60_000))
            ])
            let hidden = try #require(fixture.registry.entry(namespace: .default, id: "i1"))
            #expect(try await names(probe).isEmpty)
            try await fixture.store.apply([.delete(namespace: .default, key: hidden.key, preconditions: [.exists])])
            #expect(try await probe.range("/skydns/").kvs.isEmpty)
        }
    }

    @Test(
        "Changing tags replaces the aliases and keeps the lease",
        arguments: [LeaseRequest.permanent, .own(milliseconds: 60_000)])
    func otherTags(first: LeaseRequest) async throws {
        try await withStore { fixture, probe in
            try await fixture.store.apply([fixture.registration("web", "i1", tags: ["east"], lease: first)])
            try await fixture.store.apply([fixture.registration("web", "i1", tags: ["west"], lease: .keep)])
            #expect(try await Set(names(probe).keys) == ["web", "web/i1", "west", "west/web", "west/web/i1"])
            let entry = try #require(fixture.entry("web/i1"))
            #expect(fixture.entry("west/web/i1")?.lease == entry.lease)
            #expect((entry.lease == nil) == (first == .permanent))
        }
    }

    @Test("When two instances map to one alias, the first keeps it")
    func sharedAlias() async throws {
        try await withStore { fixture, probe in
            try await fixture.store.apply([fixture.registration("a.b", "i", host: "10.0.0.1", lease: lease)])
            try await fixture.store.apply([fixture.registration("a:b", "i:", host: "10.0.0.2", lease: lease)])
            try await fixture.store.apply([fixture.registration("A.b", "I", host: "10.0.0.3", lease: lease)])
            #expect(try await names(probe)["a-b/i"] == ["10.0.0.1"])
            #expect(try await names(probe)["a-b"] == ["10.0.0.1", "10.0.0.2"])
            #expect(fixture.registry.entry(namespace: .default, id: "I") != nil)
            try await fixture.store.apply([
                .delete(namespace: .default, key: fixture.layout.primaryKey(service: "A.b", id: "I"))
            ])
            #expect(try await names(probe)["a-b/i"] == ["10.0.0.1"])
            // A key written by another client is not replaced either.
            try await probe.put("/skydns/local/skydns/east/web/i1", #"{"host":"10.9.9.9"}"#)
            try await fixture.untilEqual(probe)
            try await fixture.store.apply([fixture.registration("web", "i1", tags: ["east"], lease: lease)])
            #expect(try await names(probe)["east/web"] == ["10.9.9.9"])
        }
    }
}
