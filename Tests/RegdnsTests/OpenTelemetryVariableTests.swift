import NIOHTTP1
import Testing

@testable import Settings
@testable import Telemetry
@testable import regdns

@Suite("OpenTelemetry environment variables")
struct OpenTelemetryVariableTests {
    private func settings(_ variables: [String: String], _ flags: [String: [String]] = [:]) throws -> ServeSettings {
        let environment = ["OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:4318"].merging(variables) { $1 }
        return try ServeSettings(SettingValues(.server, flags: flags, environment: environment), hostName: "host")
    }

    @Test(
        "The switches turn tracing off unless a flag turns it on",
        arguments: [
            ["OTEL_SDK_DISABLED": "TRUE"], ["OTEL_TRACES_EXPORTER": "none"], ["OTEL_TRACES_EXPORTER": "zipkin"],
        ])
    func disabled(variables: [String: String]) throws {
        #expect(try settings(variables).traces == nil)
        #expect(try settings(variables, ["traces": ["http://127.0.0.1:1"]]).traces != nil)
    }

    @Test(
        "An unusable value is a warning, and tracing stays off",
        arguments: [
            ["OTEL_EXPORTER_OTLP_ENDPOINT": "unix:///run/otel.sock"], ["OTEL_EXPORTER_OTLP_ENDPOINT": "grpc://h:4317"],
            ["OTEL_EXPORTER_OTLP_PROTOCOL": "grpc"], ["OTEL_EXPORTER_OTLP_ENDPOINT": "http://h:99999"],
            ["OTEL_EXPORTER_OTLP_ENDPOINT": "https://h", "OTEL_EXPORTER_OTLP_CERTIFICATE": "/nonexistent"],
        ])
    func unusable(variables: [String: String]) throws {
        let settings = try settings(variables)
        #expect(settings.traces == nil)
        #expect(settings.warnings.count == 1 && settings.warnings.allSatisfy { $0.hasPrefix("OTEL_EXPORTER_OTLP_") })
    }

    @Test(
        "The sampler sets the ratio and whether the parent decides",
        arguments: [
            ("always_off", 0.0, false), ("always_on", 1.0, false), ("traceidratio", 0.25, false),
            ("parentbased_always_off", 0.0, true), ("parentbased_traceidratio", 0.25, true),
        ])
    func sampler(name: String, ratio: Double, followsParent: Bool) throws {
        let traces = try settings(["OTEL_TRACES_SAMPLER": name, "OTEL_TRACES_SAMPLER_ARG": "0.25"]).traces
        #expect(traces?.sample == ratio && traces?.followsParent == followsParent)
    }

    @Test("The traces endpoint is used as it is")
    func tracesEndpoint() throws {
        #expect(try settings([:]).traces?.path == "/v1/traces")
        let traces = try settings(["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "http://127.0.0.1:1/spans"]).traces
        #expect(traces?.addresses.servers.first?.prefix == "/spans" && traces?.path == "")
    }

    @Test("Headers are decoded, and go only to the collector that the variables name")
    func headers() throws {
        let variables = ["OTEL_EXPORTER_OTLP_HEADERS": "x-team = blue, authorization=Basic%20YQ==,bad=a%0Ab"]
        let own = try settings(variables)
        let expected: HTTPHeaders = ["x-team": "blue", "authorization": "Basic YQ=="]
        #expect(own.traces?.headers == expected)
        #expect(own.warnings.count == 1 && own.warnings.allSatisfy { $0.contains("entry 3 is ignored") })
        let other = try settings(variables, ["traces": ["http://127.0.0.1:1"]])
        #expect(other.traces?.headers.isEmpty == true && other.warnings.count == 1)
    }
}
