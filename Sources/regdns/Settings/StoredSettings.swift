import Basics
import DNSForwarder
import DNSSEC
import DNSServer
import EtcdStore
import GRPC
import JSON
import RegistryService
import RegistryStore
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
        let setting: SettingSpec
        /// Converts the field to the setting's text. Returns an empty string for values that SkyDNS treats as unset,
        /// such as 0 and "", and nil for the wrong JSON type.
        let text: @Sendable (JSONValue) -> String?

        init(_ name: String, _ setting: SettingSpec, _ text: @escaping @Sendable (JSONValue) -> String?) {
            self.name = name
            self.setting = setting
            self.text = text
        }
    }

    private static let fields = [
        Field("domain", DNSSettings.domain.spec, \.stringValue),
        Field("nameservers", ForwardSettings.forward.spec) {
            $0.arrayValue?.compactMap(\.stringValue).joined(separator: ",")
        },
        // This must follow `nameservers`, so that disabling recursion overrides them.
        Field("no_rec", ForwardSettings.forward.spec) { $0.boolValue.map { $0 ? "off" : "" } },
        Field("ns_rotate", ForwardSettings.policy.spec) { $0.boolValue.map { $0 ? "" : "sequential" } },
        Field("ttl", DNSSettings.ttl.spec, number),
        Field("min_ttl", DNSSettings.minTTL.spec, number),
        Field("priority", DNSSettings.priority.spec, number),
        Field("ndot", DNSSettings.ndots.spec, number),
        Field("hostmaster", DNSSettings.hostmaster.spec, \.stringValue),
        Field("local", DNSSettings.local.spec, \.stringValue),
        Field("dnssec", DNSSECSettings.key.spec) { $0.stringValue.map(DNSSECSettings.basename(fromSkyDNS:)) },
        Field("round_robin", DNSSettings.roundRobin.spec) { $0.boolValue.map { "\($0)" } },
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
                problems.append("\(key) in the store: \(field.name) has no effect: it is not \(field.setting.noun)")
                continue
            }
            if !text.isEmpty { texts[field.setting.name] = text }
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
        return values.withSkyDNSDenialDefault()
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
        var values = resolved.withSkyDNSDenialDefault()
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
        guard case .etcd(let cluster) = localSettings.store else { return (values, localSettings) }
        let prefix = localSettings.dns.layout.prefixBytes
        let key = prefix + Array("config".utf8)
        do throws(GRPCStatus) {
            guard let json = try await ClusterReader.value(of: key, in: cluster.configuration(prefix: prefix)) else {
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
