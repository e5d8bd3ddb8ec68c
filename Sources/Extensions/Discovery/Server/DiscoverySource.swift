package import RegistryStore
package import Settings

/// A kind of source that `regdns serve` can be configured with, such as Docker or Kubernetes.
///
/// The conforming type declares the source's settings, and a value of it holds them after validation. `SourceFeature`
/// makes it a feature.
package protocol DiscoverySource: Sendable {
    /// The source's settings, in the order of the help. The first one enables the source. While the source is disabled,
    /// each of the others that is set causes a "has no effect" warning.
    static var settings: [SettingSpec] { get }

    /// Parses and validates the settings. Returns nil if they do not enable the source.
    init?(_ values: SettingValues, environment: SourceEnvironment) throws(UserError)

    /// Warnings about the configuration, for the log, `regdns status` and `check-config`. The default is none.
    var warnings: [String] { get }

    /// The IP addresses that the settings give for the machine that this node runs on. The default is none.
    var hostAddresses: [String] { get }

    /// Validates the files that `makeSource` would read, for `check-config`, and returns warnings about them. The
    /// default checks nothing.
    func check() throws(UserError) -> [String]

    /// Creates the source at startup. It must not connect yet: `DiscoveryPart` starts it later.
    func makeSource(_ context: SourceContext) throws(UserError) -> RunningSource
}

extension DiscoverySource {
    package var warnings: [String] { [] }
    package var hostAddresses: [String] { [] }
    package func check() throws(UserError) -> [String] { [] }
}

/// The parts of the server's configuration that sources need to interpret their own settings.
package struct SourceEnvironment: Sendable {
    /// The name of this machine.
    package let hostName: String
    /// The namespaces that clients can reach, or nil if authentication lets them reach any.
    package let reachableNamespaces: Set<Namespace>?

    package init(hostName: String, reachableNamespaces: Set<Namespace>?) {
        self.hostName = hostName
        self.reachableNamespaces = reachableNamespaces
    }
}
