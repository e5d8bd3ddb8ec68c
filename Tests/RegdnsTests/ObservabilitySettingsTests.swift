import Testing

@testable import Settings
@testable import Telemetry
@testable import regdns

/// Tests the dnstap and tracing settings.
@Suite struct ObservabilitySettingsTests {
    @Test(
        "--dnstap names a socket, a server or a file",
        arguments: [
            ("off", .off), ("unix:/run/tap.sock", .socket(path: "/run/tap.sock")),
            ("unix:///run/tap.sock", .socket(path: "/run/tap.sock")), ("unix:tap.sock", .socket(path: "tap.sock")),
            ("collector:6000", .network(host: "collector", port: 6000)),
            ("[::1]:6000", .network(host: "::1", port: 6000)),
            ("/var/log/dns.fstrm", .file(path: "/var/log/dns.fstrm")),
            ("dns.fstrm", .file(path: "dns.fstrm")), ("./a:1", .file(path: "./a:1")), ("", nil), ("unix:", nil),
            ("collector:", nil), (":6000", nil), ("collector:0", nil), ("collector:70000", nil), ("::1:6000", nil),
        ] as [(String, DnstapDestination?)])
    func dnstap(text: String, destination: DnstapDestination?) {
        #expect(DnstapDestination.parse(text) == destination)
    }

    private func choice(_ environment: [String: String], _ flags: [String: [String]] = [:]) throws
        -> TraceConfiguration?
    {
        try ServeSettings(SettingValues(.server, flags: flags, environment: environment), hostName: "host").traces
    }

    @Test("OpenTelemetry variables configure tracing, and flags override them")
    func traces() throws {
        #expect(try choice(["OTEL_SERVICE_NAME": "names"]) == nil)
        let variables = [
            "OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:4318/", "OTEL_SERVICE_NAME": "names",
            "OTEL_TRACES_SAMPLER_ARG": "0.25",
        ]
        let choice = try #require(try choice(variables))
        #expect(choice.addresses.originsText == "http://127.0.0.1:4318" && choice.addresses.servers.first?.prefix == "")
        #expect(choice.service == "names" && choice.sample == 0.25)
        let other = try #require(
            try self.choice(variables, ["traces": ["http://[::1]:1/otlp"], "traces-sample": ["1"]]))
        #expect(other.addresses.originsText == "http://[::1]:1" && other.addresses.servers.first?.prefix == "/otlp")
        #expect(other.sample == 1)
        #expect(try self.choice(variables, ["traces": ["off"]]) == nil)
        // An unparsable argument is ignored, because it may be meant for another sampler.
        #expect(try self.choice(variables.merging(["OTEL_TRACES_SAMPLER_ARG": "10/s"]) { $1 })?.sample == 1)
    }

    @Test("Trace settings without an endpoint cause a warning for flags but not for variables")
    func warnings() throws {
        let flags = try SettingValues(.server, flags: ["traces-sample": ["0.5"]], environment: [:])
        #expect(TraceConfiguration.warnings(flags).count == 1)
        let variables = try SettingValues(.server, flags: [:], environment: ["OTEL_SERVICE_NAME": "names"])
        #expect(TraceConfiguration.warnings(variables).isEmpty)
    }
}
