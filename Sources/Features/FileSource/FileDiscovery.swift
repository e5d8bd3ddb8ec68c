import Basics
package import Discovery
import HealthChecks
package import Settings

/// Discovers instances from the files in the `--catalog-files` directory.
package struct FileDiscovery: DiscoverySource {
    static let directory = Setting(
        "catalog-files", "DIR", .path, canBeOff: true, variables: [DropInVariable("A8_FS_CATALOG")],
        help: "Directory of catalog files (NAMESPACE.json or NAMESPACE.yaml), watched for changes.")
    package static let settings = [directory.spec]

    /// How long a file's instances stay in the cluster after the last node that has the file stops. It is long because
    /// files describe static services.
    private static let leaseMilliseconds: Int64 = 24 * 3_600_000

    private let path: String
    private let fileWarnings: SourceFileWarnings
    private let targetPolicy: TargetPolicy

    package init?(_ values: SettingValues, environment: SourceEnvironment) {
        guard let path = SourceSettings.text(Self.directory, values) else { return nil }
        self.path = path
        fileWarnings = SourceFileWarnings(reachableNamespaces: environment.reachableNamespaces)
        targetPolicy = TargetPolicy(allowedNetworks: values.list(HealthSettings.targets))
    }

    package func check() throws(UserError) -> [String] {
        try DirectoryFeed.check(path, fileWarnings: fileWarnings, targetPolicy: targetPolicy)
    }

    package func makeSource(_ context: SourceContext) throws(UserError) -> RunningSource {
        let directory = try DirectoryFeed(
            path, fileWarnings: fileWarnings, targetPolicy: targetPolicy, logger: context.logger)
        var rules = SourceRules(source: "files", node: context.node, lease: Self.leaseMilliseconds)
        // Retry quickly: checking for the directory is cheap, and an operator is waiting for it.
        rules.pauses.longest = 2_000
        var source = RunningSource(follower: context.makeFollower(directory, rules), location: path)
        source.reload = { directory.reload() }
        source.warnings = { directory.nameWarnings }
        return source
    }
}
