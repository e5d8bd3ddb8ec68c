package import NIOHTTP1
package import Settings

/// The settings of `--traces`.
package enum TraceSettings {
    package static let flags = RegistryAddresses.Flags(
        "traces", product: "OTLP", variables: OpenTelemetryVariables.collector,
        help: "OTLP/HTTP collector that receives traces of HTTP requests, such as http://127.0.0.1:4318.")
    package static let service = Setting(
        "traces-service", "NAME", .text, default: "regdns", variables: [DropInVariable("OTEL_SERVICE_NAME")],
        help: "Service name in exported traces.")
    static let sample = Setting(
        "traces-sample", "RATIO", .share, default: "1",
        variables: OpenTelemetryVariables.ratio,
        help: "Sampling ratio for root spans, from 0 to 1. Requests with a traceparent header follow their parent.")

    package static let all = [flags.urls.spec] + flags.others + [service.spec, sample.spec]
}

/// The validated settings for exporting traces of HTTP requests.
package struct TraceConfiguration: Sendable {
    package let addresses: RegistryAddresses
    package let service: String
    /// The sampling ratio, from 0 to 1.
    let sample: Double
    /// Whether a `traceparent` header decides if a request is sampled, instead of `sample`.
    let followsParent: Bool
    /// Appended to the collector's URL.
    package let path: String
    /// Sent with each export.
    package let headers: HTTPHeaders

    /// Nil when tracing is off. Problems with `OTEL_*` variables are added to `warnings` instead of thrown.
    package init?(_ values: SettingValues, warnings: inout [String]) throws(UserError) {
        let variables = OpenTelemetryVariables(values.environment)
        let urls = TraceSettings.flags.urls.spec
        if values.entry(urls.name) == nil, let warning = variables.unsupportedTransport { warnings.append(warning) }
        guard let addresses = try Self.addresses(values, warnings: &warnings) else { return nil }
        self.addresses = addresses
        service = values.value(TraceSettings.service) ?? "regdns"
        sample = values.value(TraceSettings.sample) ?? 1

        let ratio = TraceSettings.sample.spec
        // `OTEL_TRACES_SAMPLER` applies unless the ratio was set through regdns's own setting.
        let usesSampler = values.isFromDropInVariable(ratio) || values.entry(ratio.name)?.origin == .byDefault
        followsParent = !(usesSampler && variables.samplerIgnoresParent)
        if usesSampler, let warning = variables.unsupportedSampler { warnings.append(warning) }

        if values.entry(urls.name)?.origin == .variable(OpenTelemetryVariables.tracesEndpoint) {
            path = addresses.servers.contains { $0.prefix.isEmpty } ? "/" : ""
        } else {
            path = "/v1/traces"
        }
        // The headers usually hold credentials, so they go only to the collector that they were set for.
        headers = values.isFromDropInVariable(urls) ? variables.headers(warnings: &warnings) : [:]
        if !values.isFromDropInVariable(urls), let name = variables.option("HEADERS")?.name {
            warnings.append("\(name) has no effect: it applies only to \(OpenTelemetryVariables.endpoint)")
        }
    }

    private static func addresses(
        _ values: SettingValues, warnings: inout [String]
    ) throws(UserError) -> RegistryAddresses? {
        let flags = TraceSettings.flags
        var values = values
        if values.isFromDropInVariable(flags.urls.spec),
            values.list(flags.urls).contains(where: { $0.hasPrefix("https://") })
        {
            let files = [
                (flags.caBundle, "CERTIFICATE"), (flags.certificate, "CLIENT_CERTIFICATE"), (flags.key, "CLIENT_KEY"),
            ]
            for (setting, option) in files where values.entry(setting.spec.name) == nil {
                guard let variable = OpenTelemetryVariables(values.environment).option(option) else { continue }
                let entry = SettingValues.Entry(text: variable.text, origin: .variable(variable.name))
                values.replace(setting.spec.name, by: entry)
            }
        }
        do {
            return try RegistryAddresses(flags, values, example: "http://127.0.0.1:4318")
        } catch {
            guard error.what.hasPrefix(OpenTelemetryVariables.prefix) else { throw error }
            warnings.append("\(error.summary); tracing is off")
            return nil
        }
    }

    package static func warnings(_ values: SettingValues) -> [String] {
        // Do not warn about `OTEL_*` variables, which are often set for other programs.
        let others = (TraceSettings.flags.others + [TraceSettings.service.spec, TraceSettings.sample.spec])
            .filter { !values.isFromDropInVariable($0) }
        return RegistryAddresses.warnings(TraceSettings.flags, others, values)
    }
}

extension ValueParser where Value == Double {
    package static let share = ValueParser(noun: "a ratio", example: "a number from 0 to 1, such as 0.05") { text in
        Double(text).flatMap { 0...1 ~= $0 ? $0 : nil }
    }
}
