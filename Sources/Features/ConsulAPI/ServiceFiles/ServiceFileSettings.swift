package import HealthChecks
package import Settings

/// The settings of Consul service definition files.
package enum ServiceFileSettings {
    static let paths = Setting(
        "consul-config-dir", "DIR", .path, list: true, reloadable: true,
        help: "Register the services and checks in a directory or file of Consul's JSON agent configuration. Changes "
            + "are loaded automatically.")

    package static let all = [paths.spec]
}

/// The validated settings of Consul service definition files.
package struct ServiceFileConfiguration: Sendable {
    /// Directories and files.
    let paths: [String]

    package init(_ values: SettingValues) { paths = values.list(ServiceFileSettings.paths) }

    /// Reads the files as the server does at startup, and returns the warnings.
    package func checkFiles(agent: ConsulAgent, policy: TargetPolicy) throws(UserError) -> [String] {
        try load(on: NodeRecord(name: agent.node, address: agent.address), policy: policy).warnings
    }

    /// Throws for the first file that is invalid.
    func load(on node: NodeRecord, policy: TargetPolicy) throws(UserError) -> ServiceFileLoader {
        var loader = ServiceFileLoader(node: node, policy: policy)
        loader.scan(paths, isForced: true)
        if let error = loader.errors.first { throw error }
        return loader
    }
}
