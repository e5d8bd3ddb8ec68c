import DNSServer
import FeatureAPI
import Logging
import ServerRuntime
import Settings
import Synchronization

/// The settings that the server currently runs with.
///
/// On SIGHUP they are read again. Changes to reloadable settings are applied together or not at all, and the others are
/// reported as requiring a restart.
final class ActiveSettings: ServerPart {
    typealias Loaded = (values: SettingValues, settings: ServeSettings)

    private struct State {
        var current: Loaded
        /// The names of the changed settings that require a restart.
        var needsRestart: [String] = []
        /// The error that prevented the last reload.
        var problem: UserError?
    }

    private let parts: ServerParts
    private let logs: LogFactory
    private let logger: Logger
    private let read: @Sendable () async throws(UserError) -> Loaded?
    private let state: Mutex<State>

    /// - Parameter read: Reads all settings as at startup, with the same flags and variables. It returns nil if those
    ///   are the only sources, so that nothing can have changed.
    init(
        _ settings: Loaded, parts: ServerParts, logs: LogFactory, logger: Logger,
        read: @escaping @Sendable () async throws(UserError) -> Loaded?
    ) {
        self.parts = parts
        self.logs = logs
        self.logger = logger
        self.read = read
        state = Mutex(State(current: settings))
    }

    /// Warnings about the settings, for the log and `regdns status`.
    var warnings: [String] { state.withLock { $0.current.settings.warnings } }

    /// Reloads the settings. Calls must not overlap.
    func reloadSettings() async {
        do throws(UserError) {
            guard let new = try await read() else { return }
            if let key = new.settings.unreadSettings {
                throw UserError(
                    what: "\(String(decoding: key, as: UTF8.self)) in the store", why: "cannot be read",
                    remedy: "send SIGHUP again when the store is reachable")
            }
            try change(to: new)
            state.withLock { $0.problem = nil }
        } catch {
            logger.error("\(error.line); keeping the current settings")
            state.withLock { $0.problem = error }
        }
    }

    private func change(to new: Loaded) throws(UserError) {
        let old = state.withLock { $0.current }
        let changed = SettingTable.server.all.filter {
            new.values.entry($0.name)?.text != old.values.entry($0.name)?.text
        }
        let (reloadable, needsRestart) = Self.partition(changed, old.settings, new.settings)
        var values = new.values
        for spec in needsRestart { values.replace(spec.name, by: old.values.entry(spec.name)) }
        var settings = new.settings
        if !needsRestart.isEmpty {
            settings = try ServeSettings(values, hostName: ProcessEnvironment.hostName)
            settings.sockets = new.settings.sockets
        }
        let change = SettingChange(values, names: Set(reloadable.map(\.name)))
        if !reloadable.isEmpty { try parts.apply(change) }
        state.withLock { state in
            state.current = (values, settings)
            state.needsRestart = needsRestart.map(\.name)
        }
        for spec in reloadable { logChange("setting changed", .notice, spec, old.values, values) }
        for spec in needsRestart {
            logChange(
                "changed setting requires a restart", .warning, spec, old.values, new.values)
        }
        for warning in settings.warnings where !old.settings.warnings.contains(warning) { logger.warning("\(warning)") }
    }

    /// Splits changed settings into those that can be applied now and those that require a restart.
    private static func partition(
        _ changed: [SettingSpec], _ old: ServeSettings, _ new: ServeSettings
    ) -> (reloadable: [SettingSpec], needsRestart: [SettingSpec]) {
        // Adding or removing a namespace's client restriction changes which names exist, so it requires a restart.
        let hasSameNames = old.plan.dns.tenants.hasClientRestrictions == new.plan.dns.tenants.hasClientRestrictions
        func canReload(_ spec: SettingSpec) -> Bool {
            spec.isReloadable && (hasSameNames || spec.name != DNSSettings.namespaceClients.spec.name)
        }
        return (changed.filter(canReload), changed.filter { !canReload($0) })
    }

    private func logChange(
        _ what: Logger.Message, _ level: Logger.Level, _ spec: SettingSpec, _ old: SettingValues, _ new: SettingValues
    ) {
        func shown(_ values: SettingValues) -> String {
            guard let entry = values.entry(spec.name) else { return spec.defaultNote ?? "" }
            return spec.isSecret ? "(hidden)" : entry.text
        }
        logger.log(
            level: level, what,
            metadata: [
                "setting": "\(spec.name)", "before": "\(shown(old))", "now": "\(shown(new))",
                "source": "\((new.entry(spec.name)?.origin ?? .byDefault).description)",
            ])
    }

    // MARK: ServerPart

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(RuntimeSettings.logLevel.spec, RuntimeSettings.logFormat.spec) else { return nil }
        let format = change.values.value(RuntimeSettings.logFormat) ?? .text
        let level = change.values.value(RuntimeSettings.logLevel) ?? .info
        return { [logs] in logs.use(format: format, level: level) }
    }

    var degradations: [Degradation] {
        state.withLock { $0.problem }.map {
            [.init(what: "settings", why: "\($0.line); the previous settings remain in effect")]
        } ?? []
    }

    var statusFields: [StatusField] {
        let needsRestart = state.withLock { $0.needsRestart }
        return needsRestart.isEmpty ? [] : [(name: "needs_restart", value: needsRestart.joined(separator: ", "))]
    }
}

extension TenantSettings {
    /// For each namespace served over DNS, whether only certain clients may query it.
    var hasClientRestrictions: [Bool] { all.map { !$0.clients.isEmpty } }
}
