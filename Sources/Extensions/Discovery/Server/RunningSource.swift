package import APISupport
import HTTPServer
package import Metrics
package import Settings

/// A discovery source's follower, which copies its instances into the registry, and the hooks through which the source
/// extends the server. All hooks do nothing by default.
package struct RunningSource: Sendable {
    let follower: SourceFollower
    /// The source's location for display, such as a directory or a URL.
    let location: String

    /// Called on SIGHUP.
    package var reload: @Sendable () async -> Void = {}
    /// Returns configuration problems to show in the status, in addition to those that the follower reports.
    package var warnings: @Sendable () -> [String] = { [] }
    /// Returns the certificates with which the source is reached.
    package var credentials: @Sendable () -> [ExpiringCredential] = { [] }
    /// Returns the metrics that are specific to this source.
    package var metrics: @Sendable () -> [MetricFamily] = { [] }
    /// Adds the HTTP routes with which operators manage the source.
    package var addRoutes: @Sendable (inout RouteTable<Operation>) -> Void = { _ in }

    package init(follower: SourceFollower, location: String) {
        self.follower = follower
        self.location = location
    }
}
