import Foundation
import JSON
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import RegistryStore
@testable import SSDPSource

/// Parsing of SSDP datagrams and their registrations.
struct SSDPTests {
    /// A sequence of datagrams and the services that RackHD registered for it, or should have.
    struct Case: Sendable, CustomTestStringConvertible {
        let name: String
        let names: SSDPNames
        let datagrams: [[UInt8]]
        let wait: Int64
        let expected: [String]

        var testDescription: String { name }

        static let all: [Case] = (try? read()) ?? []

        private static func read() throws -> [Case] {
            let path = TestFiles.tests.appendingPathComponent("Conformance/ssdp/cases.json")
            return try (JSONValue.parse(Array(Data(contentsOf: path))).arrayValue ?? []).map { try Case($0) }
        }

        private init(_ json: JSONValue) throws {
            name = json.member("name")?.stringValue ?? ""
            let tags = json.member("config") ?? .null
            names = try SSDPNames(parsing: JSONValue.object([("ssdp", .object([("tags", tags)]))]).serialized())
            datagrams = (json.member("datagrams")?.arrayValue ?? []).compactMap(\.stringValue).map { Array($0.utf8) }
            wait = json.member("wait_ms")?.int64Value ?? 0
            expected = (json.member("expect")?.arrayValue ?? []).map { service in
                func text(_ name: String) -> String { service.member(name)?.stringValue ?? "" }
                let port = service.member("port")?.int64Value ?? 0
                return "\(text("node")):\(text("service")) \(text("service")) \(text("address")):\(port)"
            }.sorted()
        }
    }

    @Test("Each conformance case produces its expected services", arguments: Case.all)
    func script(_ script: Case) {
        var devices = SSDPDevices()
        _ = devices.use(script.names)
        for datagram in script.datagrams { _ = devices.take(datagram, at: 0, now: 0) }
        _ = devices.expire(now: script.wait)
        #expect(Self.lines(devices) == script.expected)
    }

    @Test("All conformance cases are loaded")
    func count() { #expect(Case.all.count == 22) }

    // MARK: Messages

    @Test(
        "Variations in message syntax are accepted, and invalid messages are rejected",
        arguments: [
            ("NOTIFY * HTTP/1.1\r\nNT:u\r\nNTS:ssdp:alive\r\nUSN:uuid:a::u\r\n\r\n", "a u 1800"),
            ("notify * http/1.0\nNT: u\nNTS: SSDP:ALIVE\nUSN: uuid:a\nCACHE-CONTROL: x, Max-Age=\"7\"\n", "a u 7"),
            (
                "HTTP/1.1 200 OK\r\nST: u\r\nUSN: uuid:a\r\nEXT\r\nCACHE-CONTROL: max-age=9999999999999999999\r\n",
                "a u 86400"
            ),
            ("HTTP/1.1 200\r\nST: u\r\nst: v\r\nUSN: uuid:a::u\r\n\r\nNT: v\r\n", "a u 1800"),
            ("HTTP/1.1 200\r\nST: u\r\nUSN: uuid:a:\u{301}:u\r\n\r\n", "a u 1800"),
            ("HTTP/1.1 404 Not Found\r\nST: u\r\nUSN: uuid:a::u\r\n\r\n", "unusable"),
            ("M-SEARCH * HTTP/1.1\r\nST: ssdp:all\r\n\r\n", "search"),
            ("NOTIFY * HTTP/1.1\r\nNT: u\r\nNTS: ssdp:gone\r\nUSN: uuid:a::u\r\n\r\n", "unusable"),
            ("NOTIFY * HTTP/1.1\r\nNTS: ssdp:alive\r\nUSN: uuid:a::u\r\n\r\n", "unusable"),
            ("NOTIFY * HTTP/1.1\r\nNT: u\r\nNTS: ssdp:alive\r\nUSN: a\r\n\r\n", "unusable"),
            ("NOTIFY * HTTP/1.1\r\nNT: u\r\nNTS: ssdp:alive\r\nUSN: uuid:\u{1}::u\r\n\r\n", "unusable"),
            ("NOTIFY * HTTP/1.1\r\nNT: u\r\nNTS: ssdp:alive\r\nUSN: uuid:a::u", "unusable"),
            ("", "unusable"), ("\r\n\r\n", "unusable"), ("GET / HTTP/1.1\r\n\r\n", "unusable"),
        ])
    func message(text: String, expected: String) {
        let read: String
        do throws(SSDPMessage.ParseError) {
            let message = try SSDPMessage(Array(text.utf8))
            read = "\(message.device) \(message.urn) \(message.maxAge)"
        } catch {
            read = "\(error)"
        }
        #expect(read == expected)
    }

    @Test("Oversized IDs, URNs and datagrams are rejected")
    func lengths() {
        let long = String(repeating: "x", count: 256)
        for (device, urn) in [(long, "u"), ("a", long), ("a", "u\r\nX: " + String(repeating: "x", count: 8_192))] {
            #expect(throws: SSDPMessage.ParseError.unusable) {
                try SSDPMessage(Array(Self.notice(device, urn, "http://10.0.0.1:1/").utf8))
            }
        }
    }

    @Test("Randomly corrupted datagrams do not crash")
    func noise() {
        var random = SeededRandom(test: "SSDP noise")
        var devices = Self.devices()
        let whole = Array(Self.notice("a", "u", "http://10.0.0.1:1/").utf8)
        for _ in 0..<2_000 {
            var bytes = whole
            for _ in 0..<Int.random(in: 1...8, using: &random) {
                bytes[Int.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
            }
            _ = devices.take(Array(bytes.prefix(Int.random(in: 0...bytes.count, using: &random))), at: 0, now: 0)
            _ = devices.devices.values.map(\.reading)
        }
    }

    // MARK: Addresses

    @Test(
        "The endpoint comes from the LOCATION URL",
        arguments: [
            ("http://10.0.0.1:8080/x", "10.0.0.1:8080"), ("https://10.0.0.1/", "10.0.0.1:443"),
            ("http://[2001:db8::1]:80/", "[2001:db8::1]:80"), ("http://[fe80::1%25eth0]:81/d.xml", "[fe80::1]:81"),
            ("http://[fe80::1%eth0]:81/", "[fe80::1]:81"), ("http://box.local:1/", "box.local:1"),
            ("", nil), ("10.0.0.1", nil), ("http://10.0.0.1:0/", nil), ("http://[::1/", nil), ("http://%]:1/", nil),
        ])
    func address(url: String, expected: String?) {
        let reading = SSDPDevice(device: "a", urn: "u", service: "s", location: url).reading
        #expect(reading.items.first?.registration.instance?.endpoint == expected)
        #expect(reading.warnings.count == (expected == nil ? 1 : 0))
    }

    @Test("A device heard on several ports has one address and is removed with the last port")
    func ports() {
        var devices = Self.devices()
        func hear(_ location: String, _ port: Int, byebye: Bool = false, maxAge: Int = 60) {
            let text = Self.notice("a", "u", location, kind: byebye ? "byebye" : "alive", maxAge: maxAge)
            _ = devices.take(Array(text.utf8), at: port, now: 0)
        }
        hear("http://[fe80::1]:1/", 1)
        hear("http://10.0.0.1:1/", 2)
        #expect(Self.lines(devices) == ["a:T-u T-u 10.0.0.1:1"])
        hear("http://10.1.0.1:1/", 0, maxAge: 5)
        hear("http://10.0.0.1:1/", 2)
        #expect(Self.lines(devices) == ["a:T-u T-u 10.1.0.1:1"])
        #expect(devices.expire(now: 5_000) == true)
        #expect(Self.lines(devices) == ["a:T-u T-u 10.0.0.1:1"])
        hear("", 2, byebye: true)
        #expect(Self.lines(devices) == ["a:T-u T-u [fe80::1]:1"])
        hear("", 1, byebye: true)
        #expect(Self.lines(devices).isEmpty)
        #expect(devices.counters.expired == 1)
    }

    // MARK: Time

    @Test("Announcements do not expire while their port is closed or during the following search")
    func closed() {
        var devices = Self.devices()
        _ = devices.take(Array(Self.notice("a", "u", "http://10.0.0.1:1/").utf8), at: 0, now: 0)
        devices.close([0], now: 1_000, searchTime: 5_000)
        #expect(devices.expire(now: 100_000) == false)
        devices.close([], now: 100_000, searchTime: 5_000)
        #expect(devices.expire(now: 104_999) == false)
        #expect(Self.lines(devices).count == 1)
        #expect(devices.expire(now: 105_000) == true)
        #expect(Self.lines(devices).isEmpty)
    }

    @Test(
        "A delayed search response does not undo a byebye, but an announcement or a later response does",
        arguments: [(true, 2_000, false), (false, 1, true), (true, 3_000, true)])
    func lateResponse(isResponse: Bool, delay: Int64, returns: Bool) {
        let response = "HTTP/1.1 200 OK\r\nST: u\r\nUSN: uuid:a::u\r\nLOCATION: http://h:1/\r\n\r\n"
        let alive = Self.notice("a", "u", "http://h:1/")
        for before in [[alive], []] {
            var devices = Self.devices()
            for text in before + [Self.notice("a", "u", "", kind: "byebye")] {
                _ = devices.take(Array(text.utf8), at: 0, now: 0)
            }
            _ = devices.expire(now: delay)
            _ = devices.take(Array((isResponse ? response : alive).utf8), at: 0, now: delay)
            #expect(Self.lines(devices) == (returns ? ["a:T-u T-u h:1"] : []))
        }
    }

    @Test("A byebye from before a reboot is ignored")
    func bootIDs() {
        var devices = Self.devices()
        func hear(_ kind: String, _ ids: String) -> Bool {
            let text = Self.notice("a", "u", "http://10.0.0.1:1/", kind: kind, more: ids)
            return devices.take(Array(text.utf8), at: 0, now: 0)
        }
        #expect(hear("alive", "BOOTID.UPNP.ORG: 5\r\n"))
        #expect(!hear("byebye", "BOOTID.UPNP.ORG: 4\r\n"))
        #expect(!hear("update", "BOOTID.UPNP.ORG: 5\r\nNEXTBOOTID.UPNP.ORG: 7\r\n"))
        #expect(!hear("byebye", "BOOTID.UPNP.ORG: 5\r\n"))
        #expect(hear("byebye", "BOOTID.UPNP.ORG: 7\r\n"))
        #expect(!hear("byebye", ""))
        #expect(hear("alive", ""))
        #expect(hear("byebye", "BOOTID.UPNP.ORG: 1\r\n"))
    }

    @Test("Announcements over the limit are dropped and counted until there is room")
    func bound() {
        var devices = SSDPDevices(maxCount: 2)
        _ = devices.use(Self.devices().names)
        func hear(_ device: String, _ kind: String = "alive") {
            let text = Self.notice(device, "u", "http://10.0.0.1:1/", kind: kind)
            _ = devices.take(Array(text.utf8), at: 0, now: 0)
        }
        for device in ["a", "b", "c", "a"] { hear(device) }
        #expect(devices.devices.count == 2 && devices.counters.dropped == 1)
        hear("a", "byebye")
        hear("c")
        #expect(devices.devices.values.map(\.device).sorted() == ["b", "c"])
    }

    // MARK: The list of URNs

    @Test(
        "An invalid URN list is rejected with a reason",
        arguments: [
            ("{", "is not valid JSON (at 1:2"), ("{}", "is missing \"ssdp\""),
            (#"{"ssdp":{"tags":{"A":"u"}}}"#, "does not have a list of URNs"),
            (#"{"ssdp":{"tags":{"A":[1]}}}"#, "has a URN that is not a string"),
            (#"{"ssdp":{"tags":{"A":["u"],"B":["u"]}}}"#, "lists u under two tags, A and B"),
            (#"{"ssdp":{"tags":{"A B":["u"]}}}"#, "has the invalid tag \"A B\""),
            (#"{"ssdp":{"tags":{"A":[""]}}}"#, "has the invalid URN \"\""),
        ])
    func refusal(text: String, reason: String) {
        do throws(SSDPNames.ParseError) {
            _ = try SSDPNames(parsing: Array(text.utf8))
            Issue.record("the invalid text was accepted")
        } catch {
            #expect(error.reason.hasPrefix(reason), "\(error.reason)")
        }
    }

    @Test("A URN list round-trips through JSON, and removing a URN drops its services")
    func list() throws {
        let text = #"{"ssdp":{"tags":{"A":["u","urn:a:b:c"],"B":["v"]}}}"#
        var names = try SSDPNames(parsing: Array(text.utf8))
        #expect(names.json == Array(text.utf8))
        #expect(names.service(of: "urn:a:b:c") == "A-b:c")
        #expect(names.service(of: "w") == nil)
        var devices = SSDPDevices()
        #expect(devices.use(names) && !devices.use(names))
        for urn in ["u", "v"] { _ = devices.take(Array(Self.notice("a", urn, "http://h:1/").utf8), at: 0, now: 0) }
        #expect(names.remove("u") && !names.remove("u"))
        #expect(devices.use(names) == true)
        #expect(Self.lines(devices) == ["a:B-v B-v h:1"])
    }

    @Test(
        "A device matches the listed URNs of its own or a lower version",
        arguments: [
            ("device:M:1", ["device:M:1"]), ("device:M:2", ["device:M:1"]),
            ("device:M:10", ["device:M:1", "device:M:3"]), ("device:M:0", []), ("device:M:1.5", []),
            ("device:M:+3", []), ("device:M:", []), ("device:M", []), ("device:N:3", []), ("service:M:3", []),
            ("service:S:2", ["service:S:1"]), ("service:api:1.1", ["service:api:1.1"]), ("service:api:2", []),
            ("other:O:1", ["other:O:1"]), ("other:O:2", []),
        ] as [(String, [String])])
    func versions(announced: String, expected: [String]) throws {
        var names = SSDPNames()
        for type in ["device:M:1", "device:M:3", "service:S:1", "service:api:1.1", "other:O:1"] {
            try names.add("urn:d:" + type, tag: "T")
        }
        var devices = SSDPDevices()
        _ = devices.use(names)
        _ = devices.take(Array(Self.notice("a", "urn:d:" + announced, "http://h:1/").utf8), at: 0, now: 0)
        try names.add("unrelated", tag: "T")
        _ = devices.use(names)
        #expect(Self.lines(devices) == expected.map { "a:T-\($0) T-\($0) h:1" })
        #expect(devices.counters.unlisted == (expected.isEmpty ? 1 : 0))
    }

    @Test("A device that announces several versions is one instance until all of them have left")
    func severalVersions() throws {
        var names = SSDPNames()
        try names.add("urn:d:device:M:1", tag: "T")
        var devices = SSDPDevices()
        _ = devices.use(names)
        for (version, kind, port) in [(10, "alive", 10), (2, "alive", 2), (2, "byebye", 10), (10, "byebye", 0)] {
            let notice = Self.notice("a", "urn:d:device:M:\(version)", "http://h:\(version)/", kind: kind)
            _ = devices.take(Array(notice.utf8), at: 0, now: 0)
            #expect(Self.lines(devices) == (port == 0 ? [] : ["a:T-device:M:1 T-device:M:1 h:\(port)"]))
        }
    }

    // MARK: Support

    private static func devices() -> SSDPDevices {
        var devices = SSDPDevices()
        if let names = try? SSDPNames(parsing: Array(#"{"ssdp":{"tags":{"T":["u"]}}}"#.utf8)) {
            _ = devices.use(names)
        }
        return devices
    }

    private static func notice(
        _ device: String, _ urn: String, _ location: String, kind: String = "alive", maxAge: Int = 60, more: String = ""
    ) -> String {
        "NOTIFY * HTTP/1.1\r\nNT: \(urn)\r\nNTS: ssdp:\(kind)\r\nUSN: uuid:\(device)::\(urn)\r\n"
            + "LOCATION: \(location)\r\nCACHE-CONTROL: max-age=\(maxAge)\r\n\(more)\r\n"
    }

    /// All registrations: id, service, endpoint.
    private static func lines(_ devices: SSDPDevices) -> [String] {
        devices.devices.values.flatMap(\.reading.items).map { item in
            "\(item.id) \(item.service) \(item.registration.instance?.endpoint ?? "")"
        }.sorted()
    }
}
