import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulSource
@testable import Discovery

/// Mirroring of other registries.
struct RemoteRegistryTests {
    @Test("Instances that a restarted registry has lost are retained for 90 seconds")
    func remembered() {
        var list = RetainingList<String>()
        // Each call returns whether the list changed.
        var changes = [list.take(["a": "1", "b": "1"], mayBeIncomplete: true, now: 0), list.set("b", nil)]
        changes.append(list.take([:], mayBeIncomplete: true, now: 1_000))
        #expect(list.all.mapValues(\.sourceObject) == ["a": "1"] && Array(list.listed).isEmpty)
        changes.append(list.take([:], mayBeIncomplete: false, now: 50_000))
        // It comes back, unchanged.
        changes.append(list.take(["a": "1"], mayBeIncomplete: false, now: 60_000))
        changes.append(list.drop(now: 1_000_000))
        changes.append(list.take([:], mayBeIncomplete: true, now: 1_000_000))
        changes.append(list.drop(now: 1_089_999))
        #expect(list.all.mapValues(\.sourceObject) == ["a": "1"])
        changes.append(list.drop(now: 1_090_000))
        #expect(list.all.isEmpty)
        #expect(changes == [true, true, true, false, true, false, true, false, true])
    }

    @Test("A missing instance keeps its entry, and never gets a new one")
    func missingIsNotRevived() throws {
        let fixture = try SourceFixture()
        var core = SourceCore(SourceFixture.rules("a"))
        var list = RetainingList<String>()
        func apply(_ listed: [String: String]) throws {
            _ = list.take(listed, mayBeIncomplete: true, now: 0)
            core.take(.all(list.all.mapValues { $0.reading { reading($0) } }), now: fixture.clock.registryClock.now)
            try fixture.settle(&core)
        }
        try apply(["1": "s/1", "2": "s/2"])
        let deleted = try #require(fixture.registry.entry(namespace: .default, id: "2"))
        try fixture.registry.apply([.delete(namespace: .default, key: deleted.key)])
        try apply([:])
        #expect(fixture.registry.instances(namespace: .default).map { $0.instance?.id } == ["1"])
    }

    @Test("The DNS TTL of a mirrored instance is at most the interval of its Consul checks")
    func checkInterval() throws {
        let checks = #"{"Status":"passing","Interval":"0s"},{"Status":"passing","Interval":"2s"}"#
        let json = try JSONValue.parse(Array(Self.answer("", checks).utf8))
        #expect(ConsulInstance(json, service: "web")?.item?.registration.ttl == 2)
    }

    @Test("A partial listing does not affect other instances")
    func parts() {
        var list = RetainingList<String>()
        _ = list.take(["a": "web", "b": "db"], mayBeIncomplete: false, now: 0)
        let isChanged = list.take([:], part: { $0 == "web" }, mayBeIncomplete: false, now: 1)
        #expect(isChanged && list.all.mapValues(\.sourceObject) == ["b": "db"])
    }

    private static func answer(_ service: String, _ checks: String = "", node: String = "10.0.0.9") -> String {
        #"{"Node":{"Node":"n 1","Address":"\#(node)"},"Service":{"ID":"w1","Service":"web"\#(service)},"#
            + #""Checks":[\#(checks)]}"#
    }

    /// Responses of Consul's health API, and the expected endpoint, status, tags and weight.
    static let cases: [(String, String)] = [
        (answer(#","Address":"10.0.0.1","Port":80,"Tags":["a","b"]"#), "10.0.0.1:80 UP a+b 1"),
        (answer(#","Address":"","Port":80,"Tags":null"#), "10.0.0.9:80 UP  1"),
        (answer("", node: "fd00::1"), "[fd00::1] UP  1"),
        (answer(#","Port":80"#, #"{"Status":"passing"},{"Status":"critical"}"#), "10.0.0.9:80 DOWN  1"),
        (
            answer(#","Port":80,"Weights":{"Passing":9,"Warning":3}"#, #"{"Status":"warning"}"#),
            "10.0.0.9:80 UP  3"
        ),
        (answer(#","Port":80,"Weights":{"Passing":99999999,"Warning":3}"#), "10.0.0.9:80 UP  65535"),
    ]

    @Test(arguments: cases)
    func consul(text: String, expected: String) throws {
        let instance = try #require(ConsulInstance(try JSONValue.parse(Array(text.utf8)), service: "web"))
        #expect(instance.id == "n%201:w1")
        let registration = try #require(instance.item?.registration)
        let attributes = try #require(registration.instance)
        let tags = attributes.tags.joined(separator: "+")
        #expect("\(attributes.endpoint) \(attributes.status) \(tags) \(registration.weight)" == expected)
        #expect(attributes.metadata.map { String(decoding: $0, as: UTF8.self) } == #"{"regdns-mirror":"consul"}"#)
    }

    @Test("Instances that Consul mirrors from another registry and malformed elements are skipped")
    func notOurs() throws {
        let mirrored = try JSONValue.parse(Array(Self.answer(#","Meta":{"regdns-mirror":"eureka"}"#).utf8))
        #expect(ConsulInstance(mirrored, service: "web") != nil)
        #expect(ConsulInstance(mirrored, service: "web")?.item == nil)
        #expect(ConsulInstance(.object([]), service: "web") == nil)
    }
}
