import Basics
import DNSServer
import FeatureAPI
import JSON
import ServerRuntime
import Settings

/// SkyDNS's shared settings for all nodes: a JSON object in the store at `/<prefix>/config`.
///
/// As in SkyDNS, they are read at startup and override each node's own settings.
struct StoredSettings: Sendable {
    /// The object's key in the store.
    let key: String
    /// The values by setting name.
    private(set) var texts: [String: String] = [:]
    /// Warnings about fields that are ignored.
    private(set) var problems: [String] = []

    /// A field of the object that maps to a regdns setting.
    private struct Field: Sendable {
        let name: String
        /// The name of the setting.
        let setting: String
        /// Converts the field to the setting's text. Returns an empty string for values that SkyDNS treats as unset,
        /// such as 0 and "", and nil for the wrong JSON type.
        let text: @Sendable (JSONValue) -> String?

        init(_ name: String, _ setting: String, _ text: @escaping @Sendable (JSONValue) -> String?) {
            self.name = name
            self.setting = setting
            self.text = text
        }
    }

    private static let fields = [
        Field("domain", DNSSettings.domain.spec.name, \.stringValue),
        Field("nameservers", "forward") {
            $0.arrayValue?.compactMap(\.stringValue).joined(separator: ",")
        },
        // This must follow `nameservers`, so that disabling recursion overrides them.
        Field("no_rec", "forward") { $0.boolValue.map { $0 ? "off" : "" } },
        Field("ns_rotate", "forward-policy") { $0.boolValue.map { $0 ? "" : "sequential" } },
        Field("ttl", DNSSettings.ttl.spec.name, number),
        Field("min_ttl", DNSSettings.minTTL.spec.name, number),
        Field("priority", DNSSettings.priority.spec.name, number),
        Field("ndot", DNSSettings.ndots.spec.name, number),
        Field("hostmaster", DNSSettings.hostmaster.spec.name, \.stringValue),
        Field("local", DNSSettings.local.spec.name, \.stringValue),
        // Form encoding turns the plus signs of a key's name into spaces.
        Field("dnssec", "dnssec-key") { $0.stringValue?.replacing(" ", with: "+") },
        Field("round_robin", DNSSettings.roundRobin.spec.name) { $0.boolValue.map { "\($0)" } },
    ]

    /// The fields that regdns ignores, each with the reason.
    private static let ignored = [
        ("dns_addr", "each node sets its own listen address with --dns"),
        ("systemd", "each node sets its own listen address with --dns"),
    ]

    /// Converts an integer field. Zero and negative values count as unset.
    private static func number(_ value: JSONValue) -> String? { value.int64Value.map { $0 > 0 ? "\($0)" : "" } }

    /// Parses the object. Anything other than a JSON object is ignored with a warning.
    init(key: String, json: [UInt8]) {
        self.key = key
        guard let object = try? JSONValue.parse(json), case .object(let jsonFields) = object else {
            problems = ["\(key) in the store has no effect: it is not a JSON object"]
            return
        }
        for field in Self.fields {
            guard let value = object.member(field.name) else { continue }
            guard let text = field.text(value) else {
                let noun: String = SettingTable.server.byName[field.setting]?.noun ?? "valid"
                problems.append("\(key) in the store: \(field.name) has no effect: it is not \(noun)")
                continue
            }
            if !text.isEmpty { texts[field.setting] = text }
        }
        for (name, reason) in Self.ignored {
            guard let value = object.member(name), value.stringValue?.isEmpty == false || value.boolValue == true else {
                continue
            }
            problems.append("\(key) in the store: \(name) has no effect: \(reason)")
        }
        let known = Set(Self.fields.map(\.name) + Self.ignored.map(\.0))
        for (name, _) in jsonFields where !known.contains(name.lowercased()) {
            problems.append("\(key) in the store: \(PlainText.quoted(name)) has no effect: regdns has no such setting")
        }
    }
}

extension SettingValues {
    /// Returns a copy in which the shared settings from the store override the local ones.
    func overruled(by stored: StoredSettings) -> SettingValues {
        var values = self
        for problem in stored.problems { values.note(problem) }
        for (name, text) in stored.texts.sorted(by: { $0.key < $1.key }) {
            values.override(name, with: text, fromStoreKey: stored.key)
        }
        values.adjustDefaults()
        return values
    }
}

extension ServeSettings {
    /// Loads the node's own settings and overrides them with the shared settings in its store.
    ///
    /// An unreachable store does not prevent startup. `ExternalStoreService` warns later if it turns out to hold
    /// settings.
    ///
    /// - Parameter manager: The service manager, whose sockets replace the configured listen addresses.
    static func load(
        _ options: SettingOptions, _ manager: ServiceManager? = nil
    ) async throws(UserError) -> (values: SettingValues, settings: ServeSettings) {
        try await load(resolved: options.resolve(environment: ProcessEnvironment.environment), manager)
    }

    /// The same, for options that have been merged with the environment and the configuration file.
    static func load(
        resolved: SettingValues, _ manager: ServiceManager?
    ) async throws(UserError) -> (values: SettingValues, settings: ServeSettings) {
        var values = resolved
        let sockets = try InheritedSockets(manager?.sockets ?? [], &values)
        for warning in manager?.warnings ?? [] { values.note(warning) }
        var (found, settings) = try await load(values)
        settings.sockets = sockets
        return (found, settings)
    }

    private static func load(
        _ values: SettingValues
    ) async throws(UserError) -> (values: SettingValues, settings: ServeSettings) {
        var localSettings = try ServeSettings(values, hostName: ProcessEnvironment.hostName)
        guard let reader = localSettings.plan.storedSettings else { return (values, localSettings) }
        let key: [UInt8] = reader.key
        do {
            guard let json = try await reader.read() else {
                return (values, localSettings)
            }
            return overruled(
                values, localSettings, by: StoredSettings(key: String(decoding: key, as: UTF8.self), json: json))
        } catch {
            localSettings.unreadSettings = key
            return (values, localSettings)
        }
    }

    /// Applies the shared settings. If the result is invalid, they are ignored with a warning, so that they cannot keep
    /// every node from starting.
    static func overruled(
        _ values: SettingValues, _ localSettings: ServeSettings, by stored: StoredSettings
    ) -> (values: SettingValues, settings: ServeSettings) {
        do throws(UserError) {
            let values = values.overruled(by: stored)
            return (values, try ServeSettings(values, hostName: localSettings.node))
        } catch {
            var localSettings = localSettings
            localSettings.warnings.append("\(stored.key) in the store has no effect: \(error.what): \(error.why)")
            return (values, localSettings)
        }
    }
}
