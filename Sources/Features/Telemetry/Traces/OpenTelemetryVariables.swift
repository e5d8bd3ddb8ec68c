import Basics
import NIOHTTP1
import Settings

/// The standard `OTEL_*` variables, as the OpenTelemetry SDK environment variable specification defines them.
///
/// They are often set for every process on a machine, so a value that regdns cannot use is a warning, never an error.
struct OpenTelemetryVariables: Sendable {
    static let prefix = "OTEL_"
    /// The collector's base URL.
    static let endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT"
    /// The collector's complete URL, to which `/v1/traces` is not appended.
    static let tracesEndpoint = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"
    private static let samplerName = "OTEL_TRACES_SAMPLER"
    private static let samplers = ["always_on", "always_off", "traceidratio"]

    /// The variables for `--traces`, highest precedence first.
    static let collector: [DropInVariable] = switches + endpoints + endpointOptions

    /// The variables that can turn tracing off.
    private static let switches: [DropInVariable] = [
        DropInVariable("OTEL_SDK_DISABLED") { text in text.lowercased() == "true" ? "off" : nil },
        DropInVariable("OTEL_TRACES_EXPORTER") { text in list(text.lowercased()).contains("otlp") ? nil : "off" },
    ]

    private static let endpoints: [DropInVariable] = [tracesEndpoint, endpoint].map { name in
        DropInVariable(name) { text, environment in
            let variables = OpenTelemetryVariables(environment)
            guard variables.option("ENDPOINT")?.name == name, variables.unsupportedTransport == nil else { return nil }
            return text
        }
    }

    /// These only qualify the endpoint, and set nothing on their own.
    private static let endpointOptions: [DropInVariable] = [
        "PROTOCOL", "HEADERS", "CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY",
    ].flatMap(names).map { name in DropInVariable(name) { _ in nil } }

    /// The variables for `--traces-sample`, highest precedence first.
    static let ratio = [
        DropInVariable(samplerName) { text in
            let sampler = text.lowercased().trimmingPrefix("parentbased_")
            return sampler == "always_on" ? "1" : sampler == "always_off" ? "0" : nil
        },
        DropInVariable("OTEL_TRACES_SAMPLER_ARG", lenient: true),
    ]

    private let environment: [String: String]

    init(_ environment: [String: String]) {
        self.environment = environment.filter { $0.key.hasPrefix(Self.prefix) }
    }

    /// An exporter option such as `HEADERS`. The variable for traces overrides the one for all signals.
    func option(_ option: String) -> (name: String, text: String)? {
        Self.names(option).compactMap { name in environment[name].map { (name: name, text: $0) } }.first
    }

    /// A warning if the endpoint needs a transport other than OTLP over HTTP.
    var unsupportedTransport: String? {
        guard let endpoint = option("ENDPOINT") else { return nil }
        let why = "\(endpoint.name) has no effect: regdns exports traces only with OTLP over HTTP"
        if let chosen = option("PROTOCOL"), chosen.text.lowercased() == "grpc" {
            return "\(why), but \(chosen.name) is grpc"
        }
        let url = endpoint.text.lowercased()
        let isHTTP = url.hasPrefix("http://") || url.hasPrefix("https://") || !url.contains("/")
        return isHTTP && !url.hasPrefix("unix:") ? nil : "\(why), and this is not an http:// or https:// URL"
    }

    /// Whether the sampler decides for every request, instead of following the `traceparent` header.
    var samplerIgnoresParent: Bool { Self.samplers.contains(environment[Self.samplerName]?.lowercased() ?? "") }

    /// A warning if the sampler is not one that regdns implements.
    var unsupportedSampler: String? {
        guard let text = environment[Self.samplerName],
            !Self.samplers.contains(String(text.lowercased().trimmingPrefix("parentbased_")))
        else { return nil }
        return "\(Self.samplerName) has no effect: the sampler \(PlainText.quoted(text)) is not supported"
    }

    /// The request headers, written as `name=value,name=value` with percent-encoded values.
    func headers(warnings: inout [String]) -> HTTPHeaders {
        guard let variable = option("HEADERS") else { return [:] }
        var headers = HTTPHeaders()
        for (index, pair) in Self.list(variable.text).enumerated() {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .map { PlainText.trimmed($0, \.isWhitespace) }
            // A lone % stands for itself.
            let value = PercentText.decode(Array((parts.last ?? "").utf8)[...]) { (_) throws(Never) in }
            guard parts.count == 2, Self.isHeaderName(parts[0]), value.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
                // The entry may contain a credential, so it is not repeated.
                warnings.append("\(variable.name): entry \(index + 1) is ignored: it is not a valid NAME=VALUE header")
                continue
            }
            headers.add(name: parts[0], value: String(decoding: value, as: UTF8.self))
        }
        return headers
    }

    private static func isHeaderName(_ name: String) -> Bool {
        !name.isEmpty
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "!#$%&'*+-.^_`|~".contains($0)) }
    }

    /// Returns the two variable names of an exporter option, highest precedence first.
    private static func names(_ option: String) -> [String] {
        ["OTEL_EXPORTER_OTLP_TRACES_" + option, "OTEL_EXPORTER_OTLP_" + option]
    }

    private static func list(_ text: String) -> [String] {
        text.split(separator: ",").map { PlainText.trimmed($0, \.isWhitespace) }.filter { !$0.isEmpty }
    }
}
