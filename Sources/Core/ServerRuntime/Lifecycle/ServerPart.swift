package import Metrics
package import ServiceLifecycle
package import Settings

/// A component of the server. Every requirement has a default, so a part implements only those that it needs.
///
/// The synchronous members are called by status endpoints, concurrently and from any thread, and must return quickly.
package protocol ServerPart: Sendable {
    /// The part's background work, or nil if it has none. For a part that is a `Service`, this is the part itself.
    var service: (any Service)? { get }
    /// The time that the part may need to shut down, in addition to the drain time for in-flight requests.
    var shutdownTime: Duration { get }

    /// The reason why this part keeps the node from being ready, or nil if it is ready.
    var notReady: String? { get }
    /// Hangs and failures that may need a restart to fix. This must not wait for anything that could hang.
    var livenessFailures: [String] { get }
    /// The part's threads, event loops and locks that are monitored for hangs.
    var livenessSignals: [LivenessSignal] { get }

    /// Name-value pairs that describe the part's configuration and state, for `/healthz` and `regdns status`.
    var statusFields: [StatusField] { get }
    /// Numeric statistics for `regdns status`.
    var statistics: [(name: String, value: Double)] { get }
    /// Problems that do not stop the node from serving.
    var degradations: [Degradation] { get }
    /// Likely mistakes in the settings that show only while the server runs. Unlike degradations, they raise no alert.
    var statusWarnings: [String] { get }
    /// The certificates and tokens that the part depends on. `CredentialReport` reports those that expire soon.
    var credentials: [ExpiringCredential] { get }
    /// The part's settings that must be the same on all nodes, as they are in effect now.
    var sharedSettings: [SharedSetting] { get }
    /// Returns the part's metrics for `/metrics`.
    func metrics() -> [MetricFamily]

    /// Prepares to apply settings that changed on SIGHUP.
    ///
    /// Everything that can fail must happen here, so that either all parts apply the new settings or none does.
    ///
    /// - Returns: The step that applies the change, or nil if it does not affect this part.
    func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step?
    /// Reloads the part's files on SIGHUP. An invalid file is logged and changes nothing.
    func reload() async
    /// Adds the part's listen addresses to the startup line.
    func add(to line: inout StartupLine)
}

/// A name-value pair in the server's status.
package typealias StatusField = (name: String, value: String)

extension ServerPart {
    package var service: (any Service)? { nil }
    package var shutdownTime: Duration { .zero }
    package var notReady: String? { nil }
    package var livenessFailures: [String] { [] }
    package var livenessSignals: [LivenessSignal] { [] }
    package var statusFields: [StatusField] { [] }
    package var statistics: [(name: String, value: Double)] { [] }
    package var degradations: [Degradation] { [] }
    package var statusWarnings: [String] { [] }
    package var credentials: [ExpiringCredential] { [] }
    package var sharedSettings: [SharedSetting] { [] }
    package func metrics() -> [MetricFamily] { [] }
    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? { nil }
    package func reload() async {}
    package func add(to line: inout StartupLine) {}

    /// Returns when the part is ready, or the task is cancelled.
    package func waitUntilReady() async {
        while notReady != nil {
            guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
        }
    }
}

extension ServerPart where Self: Service {
    package var service: (any Service)? { self }
}
