import Basics
import DNSWire
import Settings
import Testing

@testable import regdns

@Suite("Setting value formats")
struct TextFormTests {
    @Test(
        "Durations are parsed as in Go",
        arguments: [
            ("30s", Duration.seconds(30)), ("1m30s", .seconds(90)), ("500ms", .milliseconds(500)),
            ("2h", .seconds(7_200)), ("1.5h", .seconds(5_400)), ("0", .zero), ("0s", .zero),
            (".5s", .milliseconds(500)),
            ("1.s", .seconds(1)), ("1h0m0.25s", .milliseconds(3_600_250)), ("3us", .microseconds(3)),
            ("3µs", .microseconds(3)), ("7ns", .nanoseconds(7)),
        ])
    func durations(text: String, expected: Duration) {
        #expect(DurationText.parse(text) == expected)
    }

    @Test(
        "Invalid durations are rejected",
        arguments: [
            "", "30", "s", "-1s", "1 s", "1d", "1.2.3s", ".s", "1s30", "10000000000h", "9999999999999999999s", "½s",
            "1m30", "inf", "0x10s",
        ])
    func noDurations(text: String) {
        #expect(DurationText.parse(text) == nil)
    }

    @Test(
        "Durations are formatted compactly and round-trip",
        arguments: [
            ("90s", "1m30s"), ("500ms", "500ms"), ("0", "0s"), ("2h", "2h"), ("1.5s", "1s500ms"), ("1ns", "1ns"),
        ])
    func formattedDurations(text: String, expected: String) throws {
        let duration = try #require(DurationText.parse(text))
        #expect(DurationText.format(duration) == expected)
        #expect(DurationText.parse(DurationText.format(duration)) == duration)
    }

    @Test func aComputedDurationHasNoFractionOfAMillisecond() {
        #expect(DurationText.formatRounded(.seconds(10) / 3) == "3s333ms")
    }

    @Test(
        "Addresses with a port are parsed",
        arguments: [
            ("127.0.0.1:53", "127.0.0.1:53"), ("[::]:53", "[::]:53"), ("[0:0::1]:0", "[::1]:0"),
            ("localhost:8080", "127.0.0.1:8080"), ("0.0.0.0:65535", "0.0.0.0:65535"),
        ])
    func endpoints(text: String, expected: String) {
        #expect(SocketEndpoint.parse(text)?.description == expected)
    }

    @Test(
        "Invalid addresses are rejected",
        arguments: [
            "", ":", "53", "127.0.0.1", "127.0.0.1:", "127.0.0.1:65536", "127.0.0.1:-1", "127.0.0.1:+1", "::1:53",
            "[::1]", "[::1]53", "[::1:53", "example.org:53", "1.2.3:53", "127.0.0.1:5 3",
            "127.0.0.1:99999999999999999999",
        ])
    func noEndpoints(text: String) {
        #expect(SocketEndpoint.parse(text) == nil)
    }

    @Test(
        "A server address without a port gets the default port",
        arguments: [
            ("9.9.9.9", "9.9.9.9:53"), ("2001:db8::1", "[2001:db8::1]:53"), ("[2001:db8::1]:5", "[2001:db8::1]:5"),
        ])
    func serversWithoutPort(text: String, expected: String) {
        #expect(SocketEndpoint.parse(text, defaultPort: 53)?.description == expected)
    }

    @Test(
        "Loopback addresses are recognised",
        arguments: [
            ("127.0.0.1:1", true), ("127.8.0.1:1", true), ("[::1]:1", true), ("0.0.0.0:1", false), ("[::]:1", false),
            ("10.0.0.1:1", false), ("[::ffff:127.0.0.1]:1", false),
        ])
    func loopback(text: String, expected: Bool) {
        #expect(SocketEndpoint.parse(text)?.isLoopback == expected)
    }

    @Test(
        "Networks are parsed",
        arguments: [
            ("10.0.0.0/8", "10.0.0.0/8"), ("::/0", "::/0"), ("10.1.2.3", "10.1.2.3/32"), ("fd00::1", "fd00::1/128"),
        ])
    func networks(text: String, expected: String) {
        #expect(IPNetwork.parse(text)?.description == expected)
    }

    @Test(
        "Invalid networks are rejected",
        arguments: ["", "/8", "10.0.0.0/33", "::/129", "10.0.0.0/", "10.0.0/8", "a/8", "10.0.0.0/+8"])
    func noNetworks(text: String) {
        #expect(IPNetwork.parse(text) == nil)
    }

    @Test("Booleans accept the common spellings")
    func booleans() {
        for word in ["true", "TRUE", "t", "yes", "on", "1"] { #expect(ValueParser<Bool>.boolean.read(word) == true) }
        for word in ["false", "F", "no", "Off", "0"] { #expect(ValueParser<Bool>.boolean.read(word) == false) }
        for word in ["", "2", "ja", "truee"] { #expect(ValueParser<Bool>.boolean.read(word) == nil) }
    }

    @Test(
        "Seconds can be a number or a duration in whole seconds",
        arguments: [("0", 0), ("3600", 3_600), ("1h", 3_600), ("2147483647", 2_147_483_647)])
    func seconds(text: String, expected: Int) {
        #expect(ValueParser<Int>.seconds.read(text) == expected)
    }

    @Test(
        "Invalid numbers of seconds are rejected", arguments: ["", "-1", "1.5s", "500ms", "2147483648", "1e3", "abc"])
    func noSeconds(text: String) {
        #expect(ValueParser<Int>.seconds.read(text) == nil)
    }

    @Test(
        "A misspelled setting suggests the closest known one",
        arguments: [("dsn", "dns"), ("lease-defalt", "lease-default"), ("htttp", "http"), ("zonnes", "zones")])
    func nearest(word: String, expected: String) {
        #expect(SettingTable.server.suggestionText(word) == "did you mean '\(expected)'? ")
    }

    @Test("Errors escape newlines and terminal control sequences")
    func oneLine() {
        let error = UserError(what: "a\nb", why: "\u{1B}[31m", remedy: "x")
        #expect(error.description == "regdns: a\\nb: \\u{1b}[31m; x")
    }
}
