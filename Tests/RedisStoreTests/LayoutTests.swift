import Foundation
import JSON
import RegistryStore
import Testing

@testable import RedisStore

/// Tests the key and value formats of Amalgam8's registry.
@Suite struct LayoutTests {
    @Test(arguments: [
        ("reg:ns:default:inst:ab12", "default", "ab12"), ("reg:ns::inst:x", "", "x"),
        ("reg:ns:a:b:inst:CART:i-1", "a:b", "CART:i-1"), ("reg:ns:a:inst:b:inst:c", "a", "b:inst:c"),
        ("reg:ns:ü*:inst:é", "ü*", "é"),
        // Code points that combine with an adjacent colon into one character.
        ("reg:ns:a:inst:\u{301}x", "a", "\u{301}x"), ("reg:ns:a\u{600}:inst:x", "a\u{600}", "x"),
    ])
    func aKeyNamesNamespaceAndID(text: String, namespace: String, id: String) throws {
        let key = try #require(RedisKey(Array(text.utf8)))
        #expect(key.namespace == Namespace(namespace) && key.id == id)
        #expect(RedisKey(key.namespace, id: id).bytes == Array(text.utf8))
    }

    @Test(arguments: [
        ("reg:ns:default:def:web", "default", "web"), ("reg:ns:a:def:b:def:%3Ainst%3A", "a:def:b", "%3Ainst%3A"),
    ])
    func aDefinitionKeyIsNotAnInstanceKey(text: String, tenant: String, id: String) throws {
        let namespace = Namespace(tenant, .definitions)
        let key = try #require(RedisKey(Array(text.utf8)))
        #expect(key.namespace == namespace && key.id == id && !text.contains(":inst:"))
        #expect(RedisKey(ofDefinition: Array(id.utf8), in: namespace) == key)
    }

    @Test(arguments: [
        "", "reg:ns:", "reg:ns:default", "reg:ns:default:inst:", "reg:ns:default:def:", "other:ns:default:inst:a",
    ])
    func otherKeysAreRejected(text: String) { #expect(RedisKey(Array(text.utf8)) == nil) }

    @Test func aKeyIsText() { #expect(RedisKey(Array("reg:ns:a:inst:".utf8) + [0xff]) == nil) }

    @Test(arguments: [
        ("default", true), ("", true), ("a:b", true), ("inst:", true), (":inst", false), ("a:inst:b", false),
        ("a:inst", false), ("a\u{600}", true),
    ])
    func aNamespaceMustBeReadAsItWasWritten(name: String, canHold: Bool) {
        #expect(RedisKey.canHold(Namespace(name)) == canHold)
    }

    // MARK: Values

    private func read(_ text: String, id: String = "i") throws -> StoredInstance {
        try StoredInstance(Array(text.utf8), id: id, address: RedisFixture.address)
    }

    @Test func whatAmalgam8WroteIsRead() throws {
        let stored = try read(GoWriter.value("i", "cart", seconds: 25))
        let instance = try #require(stored.registration.instance)
        #expect(instance.service == "cart" && instance.id == "i" && instance.tags == ["v1"] && instance.status == "UP")
        #expect(instance.endpointType == "tcp" && instance.endpoint == "10.0.0.9:80" && instance.origin == "amalgam8")
        #expect(instance.metadata == Array(#"{"a":1}"#.utf8))
        #expect(stored.registration.host == ServiceHost(text: "10.0.0.9") && stored.registration.port == 80)
        #expect(stored.leaseMilliseconds == 25_000)
        #expect(stored.lastRenewal == 1_767_319_445_678)
    }

    @Test func whatIsWrittenIsAmalgam8sJSON() throws {
        let instance = InstanceAttributes(
            service: "a&b", id: "i", endpointType: "http", endpoint: "10.0.0.1:80", metadata: Array(#"{"k":1}"#.utf8))
        let registration = Registration(host: ServiceHost(text: "10.0.0.1"), port: 80, instance: instance)
        let stored = StoredInstance(
            registration: registration, leaseMilliseconds: 1_500, lastRenewal: 1_767_319_445_678)
        let text = String(decoding: stored.encoded(registeredAt: 0, address: RedisFixture.address), as: UTF8.self)
        #expect(
            text == #"{"ID":"i","ServiceName":"a\u0026b","Endpoint":{"Type":"http","Value":"10.0.0.1:80"},"#
                + #""Status":"UP","Metadata":"eyJrIjoxfQ==","RegistrationTime":"1970-01-01T00:00:00Z","#
                + #""LastRenewal":"2026-01-02T02:04:05.678Z","TTL":1500000000,"Tags":null,"Extension":null}"#)
    }

    static let registrations: [Registration] = [
        Registration(
            host: ServiceHost(text: "10.0.0.1"), port: 80,
            instance: InstanceAttributes(
                service: "s", id: "i", tags: ["a", "b"], endpointType: "tcp", endpoint: "10.0.0.1:80")),
        Registration(
            host: .none,
            instance: InstanceAttributes(service: "s", id: "i", endpointType: "user", endpoint: "no host")),
        Registration(
            host: ServiceHost(text: "10.0.0.2"), port: 81, priority: 5, weight: 7, text: "t", mail: true, ttl: 9,
            targetStrip: 1, group: "g",
            instance: InstanceAttributes(
                service: "s", id: "i", status: "STARTING", endpointType: "tcp", endpoint: "10.0.0.1:80",
                metadata: Array("null".utf8), extra: Array(#"{"Checks":[]}"#.utf8), origin: "consul")),
        Registration(
            host: ServiceHost(text: "10.0.0.3"), port: 8080,
            instance: InstanceAttributes(
                service: "CART", id: "i", endpointType: "tcp", endpoint: "h1.example:8080",
                extra: Array(#"{"vipAddress":"v","ipAddr":"10.0.0.3"}"#.utf8), origin: "eureka")),
    ]

    @Test(arguments: registrations)
    func nothingIsLost(registration: Registration) throws {
        let stored = StoredInstance(registration: registration, leaseMilliseconds: 30_000, lastRenewal: 5)
        let bytes = stored.encoded(registeredAt: 5, address: RedisFixture.address)
        for bytes in [bytes, try #require(StoredInstance.renewed(bytes, at: 99))] {
            let again = try StoredInstance(bytes, id: "i", address: RedisFixture.address)
            #expect(again.registration == registration)
            #expect(again.leaseMilliseconds == 30_000)
        }
    }

    @Test func eurekasInstanceIsWhereAmalgam8LooksForIt() throws {
        let stored = StoredInstance(registration: Self.registrations[3], leaseMilliseconds: 1, lastRenewal: 0)
        let value = try JSONValue.parse(stored.encoded(registeredAt: 0, address: RedisFixture.address))
        let found = try #require(value.member("Extension"))
        #expect(found.member("eureka")?.stringValue == #"{"vipAddress":"v","ipAddr":"10.0.0.3"}"#)
        #expect(found.member("vipAddress")?.stringValue == "v" && found.member("regdns") == nil)
    }

    @Test func aRenewalChangesOnlyItsTime() throws {
        let value = GoWriter.value("i", "cart")
        let renewed = try #require(StoredInstance.renewed(Array(value.utf8), at: 1_767_319_445_000))
        let wanted = GoWriter.value("i", "cart", lastRenewal: "2026-01-02T02:04:05Z")
        #expect(String(decoding: renewed, as: UTF8.self) == wanted)
        #expect(StoredInstance.isSame(renewed, Array(value.utf8)))
        #expect(!StoredInstance.isSame(renewed, Array(GoWriter.value("i", "cart", status: "STARTING").utf8)))
    }

    @Test func theLaterRegistrationIsTheNewerValue() {
        func value(_ time: String) -> [UInt8] { Array(#"{"ServiceName":"s","RegistrationTime":"\#(time)"}"#.utf8) }
        let (early, late) = (value("2026-01-02T03:04:05.001+01:00"), value("2026-01-02T02:04:05.002Z"))
        #expect(StoredInstance.isOlder(early, than: late) && !StoredInstance.isOlder(late, than: early))
        #expect(!StoredInstance.isOlder(early, than: early) && !StoredInstance.isOlder(value(""), than: late))
    }

    @Test(arguments: [
        ("", "at byte 0"), ("[]", "an object"), ("null", "an object"), ("{}", "ServiceName is missing"),
        (#"{"ServiceName":5}"#, "ServiceName is not a string"),
        (#"{"ServiceName":"s","Tags":[1]}"#, "Tags is not an array of strings"),
        (#"{"ServiceName":"s","Metadata":"%"}"#, "Metadata"), (#"{"ServiceName":"s","Extension":1}"#, "Extension"),
    ])
    func anInvalidInstanceReportsTheReason(text: String, reason: String) {
        #expect { try read(text) } throws: { "\($0)".contains(reason) }
    }

    // MARK: Deadlines

    @Test func keysAreReturnedAfterTheirDeadline() {
        var deadlines = DeadlineBuckets()
        let (a, b, c): ([UInt8], [UInt8], [UInt8]) = ([1], [2], [3])
        deadlines.add(a, at: 1_000)
        deadlines.add(b, at: 5_000)
        deadlines.add(b, at: 9_000)
        deadlines.add(c, at: 100_000)
        deadlines.add(c, at: 2_000)
        deadlines.add([4], at: .max)
        #expect(deadlines.take(now: 999) == [])
        #expect(deadlines.take(now: 1_100) == [a])
        #expect(deadlines.take(now: 1_100) == [])
        #expect(Set(deadlines.take(now: 8_000)) == [b, c])
        // A deadline in the past is returned by the next call.
        deadlines.add(a, at: 0)
        #expect(deadlines.take(now: 8_100) == [a])
        #expect(deadlines.take(now: 10_000_000_000) == [])
    }
}
