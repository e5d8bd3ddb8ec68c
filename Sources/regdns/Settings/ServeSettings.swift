import DNSWire
import FeatureAPI
import RegistryService
import ServerRuntime
import Settings

/// The validated settings of `regdns serve`.
struct ServeSettings: Sendable {
    let plan: ServerPlan
    /// One value for each type in `Features.all`.
    let features: [any Feature]
    /// Warnings for the log and `regdns status`: settings without effect, unknown variables and unauthenticated
    /// listeners.
    var warnings: [String]
    /// The addresses of all listeners.
    let listeners: [MissingAddresses.Listener]
    /// The sockets inherited from the service manager, which replace the configured listen addresses.
    var sockets = InheritedSockets.none
    /// The key of the shared settings in the external store, if it could not be read at startup.
    var unreadSettings: [UInt8]?

    /// - Parameter hostName: The default node name.
    init(_ values: SettingValues, hostName: String, types: [any Feature.Type] = Features.all) throws(UserError) {
        var plan = try ServerPlan(values, hostName: hostName)
        for type in types { if let domain = try type.domain(values) { plan.servedDomains.append(domain) } }
        var features: [any Feature] = []
        for type in types { features.append(try type.init(values, plan: &plan)) }
        // This comes last, because a feature's own check has a more specific message.
        for type in types.reversed() { try Self.checkDomain(of: type, values, among: plan.servedDomains) }
        (self.plan, self.features) = (plan, features)
        listeners = MissingAddresses.Listener.all(in: values)
        warnings = values.notes + plan.store.warnings(values) + features.flatMap { $0.warnings(values, plan: plan) }
        warnings += values.unknownVariableWarnings + [plan.runtime.memoryLimit.warning].compactMap(\.self)
    }

    /// The name of this node.
    var node: String { plan.runtime.node }

    /// Reads the files that the features would read at startup, and returns warnings about them.
    func checkFiles(_ values: SettingValues) throws(UserError) -> [String] {
        var warnings: [String] = []
        for feature in features { warnings += try feature.checkFiles(values, plan: plan) }
        return warnings
    }

    /// Throws if a feature shares its domain, because one owner's names would hide the other's.
    private static func checkDomain(
        of type: any Feature.Type, _ values: SettingValues, among served: [OwnerName]
    ) throws(UserError) {
        guard let setting = type.domainSetting, let domain = try type.domain(values),
            served.count(where: { $0 == domain }) > 1
        else { return }
        throw UserError(
            what: values.location(of: setting.spec.name), why: "\(domain) is already the domain of other names",
            remedy: "use a separate domain")
    }
}

extension SettingValues {
    /// Lets each feature change the defaults that depend on other settings.
    mutating func adjustDefaults() {
        for feature in Features.all { feature.adjustDefaults(&self) }
    }
}
