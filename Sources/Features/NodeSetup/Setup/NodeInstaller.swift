import Basics
import CommandSupport
import Files
import RegistryStore
import ServerRuntime
package import Settings
import TLS

/// The work of `regdns init` and `regdns join`: it turns the given settings into the files of a node.
package struct NodeInstaller {
    /// What only the executable can do, because it involves other features.
    package struct ServerSupport {
        let table: SettingTable
        /// Checks settings and their files as `regdns check-config` does, and returns the warnings.
        let validate: (SettingValues) throws(UserError) -> [String]
        /// Counts the entries in a data directory, which a running server may be using.
        let countEntries: (_ directory: String) throws(UserError) -> Int

        package init(
            table: SettingTable, validate: @escaping (SettingValues) throws(UserError) -> [String],
            countEntries: @escaping (_ directory: String) throws(UserError) -> Int
        ) {
            self.table = table
            self.validate = validate
            self.countEntries = countEntries
        }
    }

    private let options: SetupOptions
    private let given: SettingValues
    private let server: ServerSupport
    private let layout: NodeLayout

    /// - Parameter given: The settings of the command.
    package init(_ options: SetupOptions, given: SettingValues, server: ServerSupport) throws(UserError) {
        self.options = options
        self.given = given
        self.server = server
        layout = try NodeLayout(chosen: options.dir, environment: ProcessEnvironment.environment)
    }

    /// Sets up the first node of a cluster.
    package func initialize() throws(UserError) {
        var lock: DirectoryLock = try lockDirectory()
        defer { lock.removeIfEmpty() }
        if let settings = try existingSettings() { return repeatSetup(settings) }
        let address = try NodeAddress(chosen: options.address, given: given)
        let environmentFile: EnvironmentFile? = try serviceEnvironment()
        var draft = NodeDraft(layout: layout, settings: givenSettings)
        draft.addMachine(
            name: ProcessEnvironment.hostName, address: address, variables: environmentFile?.variables ?? [:])
        try draft.addNewSecrets(now: RegistryClock.system.unixMilliseconds() / 1_000)
        try environmentFile?.checkOverrides(of: draft.settings, reserved: [], table: server.table)
        let writer = NodeWriter(draft: draft, address: address, server: server, environmentFile: environmentFile)
        ProcessLimits.ignoreInterruptions()
        report(draft.settings, .initialized, warnings: try writer.write())
    }

    /// Sets up a further node. If that fails, the invitation can be used again.
    package func join(_ options: JoinOptions) async throws(UserError) {
        let token: InvitationToken = try await options.invitation()
        var lock: DirectoryLock = try lockDirectory()
        defer { lock.removeIfEmpty() }
        if let settings = try existingSettings() {
            try checkCluster(of: settings, is: token)
            return repeatSetup(settings)
        }
        let address = try NodeAddress(chosen: self.options.address, given: given)
        let environmentFile: EnvironmentFile? = try serviceEnvironment()
        var draft = NodeDraft(layout: layout, settings: givenSettings)
        try checkEmpty(draft.settings["data-dir"] ?? layout.dataDirectory)
        let client = try await JoinClient(token, identity: .ofClient(certificate: options.cert, key: options.key))
        // An interruption from here on would use up the invitation, and leave secrets behind.
        ProcessLimits.ignoreInterruptions()
        let admission: Admission = try await client.redeem(
            node: draft.settings["node"] ?? ProcessEnvironment.hostName,
            address: given.endpoints("advertise").first?.host ?? address.host, mayRename: draft.settings["node"] == nil)
        do throws(UserError) {
            try draft.add(admission, table: server.table)
            draft.addMachine(name: admission.node, address: address, variables: environmentFile?.variables ?? [:])
            try environmentFile?.checkOverrides(
                of: draft.settings, reserved: CopiedSettings.required.union(CopiedSettings.gossipKeys),
                table: server.table)
            let writer = NodeWriter(draft: draft, address: address, server: server, environmentFile: environmentFile)
            report(draft.settings, .joined(admission), warnings: try writer.write())
        } catch {
            guard await client.release(admission) else {
                throw error.with(remedy: error.remedy + ", and create a new invitation, because this one has been used")
            }
            throw error
        }
    }

    /// A command that fails removes its files, so another one must not adopt them meanwhile.
    private func lockDirectory() throws(UserError) -> DirectoryLock {
        guard let lock = DirectoryLock(layout.directory, mode: layout.directoryMode) else {
            throw UserError(
                .refused, what: layout.directory, why: "is being set up by another command",
                remedy: "wait until that command has finished")
        }
        return lock
    }

    /// The given settings, with paths that the server finds from any working directory.
    private var givenSettings: [String: String] {
        server.table.all.reduce(into: [:]) { settings, spec in
            guard let entry = given.entry(spec.name), entry.origin != .byDefault else { return }
            settings[spec.name] = spec.values(in: entry.text).map { value in
                SettingPath(value, of: spec).map { $0.label + SettingPath.absolute($0.path) } ?? value
            }.joined(separator: ",")
        }
    }

    private func serviceEnvironment() throws(UserError) -> EnvironmentFile? {
        layout.isService ? try EnvironmentFile(path: layout.path("environment")) : nil
    }

    private func report(_ settings: [String: String], _ outcome: SetupReport.Outcome, warnings: [String] = []) {
        SetupReport(layout: layout, settings: settings, outcome: outcome).print(
            options.output ?? .table, warnings: warnings)
    }

    // MARK: What is there already

    /// Returns the settings of a node that has been set up before. Throws if the command asks for other ones.
    private func existingSettings() throws(UserError) -> [String: String]? {
        guard try NodeConfiguration.find(at: layout.configuration, table: server.table) == .generated else {
            return nil
        }
        let settings: [String: String] = try SettingsFile(path: layout.configuration, table: server.table)
            .values.mapValues(\.text)
        var differing: [String] = givenSettings.filter { name, text in
            // The peers from the cluster follow the given ones.
            name == "join" ? settings[name]?.hasPrefix(text) != true : settings[name] != text
        }.keys.sorted()
        let listeners: [String] = ["gossip", "http", "dns", "advertise"].filter {
            givenSettings[$0] == nil && settings[$0] != nil
        }
        if let chosen = options.address, !listeners.isEmpty {
            let prefix = String(try NodeAddress(chosen: chosen, given: given).endpoint(0).dropLast())
            if !listeners.contains(where: { settings[$0]?.hasPrefix(prefix) == true }) { differing.append("address") }
        }
        guard differing.isEmpty else {
            throw UserError(
                .refused, what: layout.configuration,
                why: "exists, and does not match \(differing.map { "--\($0)" }.joined(separator: ", "))",
                remedy: "edit the file to change the node, or choose another --dir for a new one")
        }
        return settings
    }

    /// A problem is only a warning, because the server may also get settings from flags and variables.
    private func repeatSetup(_ settings: [String: String]) {
        do throws(UserError) {
            let values = try SettingValues(server.table, flags: settings.mapValues { [$0] }, environment: [:])
            let writer = NodeWriter(
                draft: NodeDraft(layout: layout, settings: settings),
                address: try NodeAddress(chosen: options.address, given: values), server: server)
            report(settings, try writer.repair(values) ? .repaired : .unchanged)
        } catch {
            report(settings, .unchanged, warnings: [error.summary])
        }
    }

    private func checkCluster(of settings: [String: String], is token: InvitationToken) throws(UserError) {
        let authority: CertificateBundle? = settings["tls-ca"].flatMap(NodeCertificates.read)
        guard authority.map({ InvitationToken.pin(of: $0.der) }) != token.pin else { return }
        throw UserError(
            .refused, what: layout.configuration, why: "belongs to a node of another cluster",
            remedy: "stop that node and remove its files and data, or choose another --dir")
    }

    /// The entries would spread to the whole cluster.
    private func checkEmpty(_ directory: String) throws(UserError) {
        let count: Int = try FileOwner.acting(as: layout.owner) { () throws(UserError) in
            try server.countEntries(directory)
        }
        guard count > 0 else { return }
        throw UserError(
            .refused, what: directory, why: "has a registry with \(count) \(count == 1 ? "entry" : "entries")",
            remedy: "save what you need with 'regdns backup', stop the server, and empty the directory")
    }
}
