import ArgumentParser
import Settings

/// Exposes one section of the setting table to ArgumentParser as flags.
///
/// ArgumentParser discovers flags by reflecting on an empty value, and then decodes them by the mirror's labels. This
/// type generates both from the table, so each setting is declared only once.
struct SettingFlags<Section: SettingSection>: ParsableArguments, CustomReflectable {
    /// The values given on the command line, by setting name.
    private(set) var providedValues: [String: [String]] = [:]

    init() {}

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: FlagKey.self)
        for spec in Section.settings {
            let key = FlagKey(stringValue: spec.name)
            if spec.isBoolean {
                let value = try container.decode(Option<BooleanArgument?>.self, forKey: key).wrappedValue
                if let value { providedValues[spec.name] = [value.argument] }
            } else {
                let texts = try container.decode(Option<[String]>.self, forKey: key).wrappedValue
                if !texts.isEmpty { providedValues[spec.name] = texts }
            }
        }
    }

    var customMirror: Mirror {
        Mirror(self, children: Section.settings.map { (label: "_" + $0.name, value: Self.wrapper($0)) })
    }

    private static func wrapper(_ spec: SettingSpec) -> Any {
        let name = NameSpecification.customLong(spec.name)
        let help = ArgumentHelp(
            spec.fullHelp, valueName: spec.placeholder + (spec.isList ? "…" : ""),
            visibility: spec.missingTrait == nil ? .default : .private)
        let completion = CompletionKind.of(placeholder: spec.placeholder)
        if spec.isBoolean {
            return Option<BooleanArgument?>(
                wrappedValue: nil, name: name, defaultAsFlag: BooleanArgument(argument: "true"), parsing: .next,
                help: help, completion: completion)
        }
        return Option<[String]>(
            wrappedValue: [], name: name, parsing: .unconditionalSingleValue, help: help, completion: completion)
    }
}

/// The optional value of a boolean flag, which `SettingValues` validates.
private struct BooleanArgument: ExpressibleByArgument, CustomStringConvertible {
    let argument: String

    /// Empty, because the help would otherwise show the value of the bare flag as a second default.
    var description: String { "" }
}

/// A coding key for a flag of any name.
struct FlagKey: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
}

/// The command-line options for all settings of `regdns serve`.
struct SettingOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "YAML configuration file whose keys are the flag names. (environment: REGDNS_CONFIG)",
            valueName: "FILE"),
        completion: .file(extensions: ["yaml", "yml"]))
    var config: String?

    @OptionGroup(title: ListenerSection.title) var listeners: SettingFlags<ListenerSection>
    @OptionGroup(title: DNSSection.title) var dns: SettingFlags<DNSSection>
    @OptionGroup(title: ForwardingSection.title) var forwarding: SettingFlags<ForwardingSection>
    @OptionGroup(title: RegistrySection.title) var registrations: SettingFlags<RegistrySection>
    @OptionGroup(title: HealthSection.title) var health: SettingFlags<HealthSection>
    @OptionGroup(title: AccessSection.title) var access: SettingFlags<AccessSection>
    @OptionGroup(title: StorageSection.title) var store: SettingFlags<StorageSection>
    @OptionGroup(title: OperationSection.title) var operation: SettingFlags<OperationSection>
    @OptionGroup(title: ClusterSection.title) var cluster: SettingFlags<ClusterSection>
    @OptionGroup(title: SiteSection.title) var sites: SettingFlags<SiteSection>
    @OptionGroup(title: DiscoverySection.title) var discovery: SettingFlags<DiscoverySection>

    /// The values of all flags that were given, by setting name.
    var providedValues: [String: [String]] {
        [
            listeners.providedValues, dns.providedValues, forwarding.providedValues, registrations.providedValues,
            health.providedValues, access.providedValues, store.providedValues,
            operation.providedValues, cluster.providedValues, sites.providedValues, discovery.providedValues,
        ].reduce(into: [:]) { $0.merge($1) { first, _ in first } }
    }

    /// The path of the configuration file, if there is one.
    var file: String? {
        config ?? ProcessEnvironment.environment[ClientVariables.config].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// ArgumentParser reads `--insecure=` as the bare flag, so an unset shell variable would turn the setting on.
    static func rejectEmptyBoolean(in arguments: [String]) throws(UserError) {
        for spec in SettingTable.server.all where spec.isBoolean && arguments.contains("--\(spec.name)=") {
            throw UserError(what: "--\(spec.name)", why: "has an empty value", remedy: "use true or false")
        }
    }

    /// Merges the flags, the environment and the configuration file by precedence.
    func resolve(environment: [String: String]) throws(UserError) -> SettingValues {
        let file = try file.map { path throws(UserError) in try SettingsFile(path: path, table: .server) }
        var values = try SettingValues(.server, flags: providedValues, environment: environment, file: file)
        values.adjustDefaults()
        return values
    }
}
