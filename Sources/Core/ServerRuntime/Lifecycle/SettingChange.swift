package import Settings
import Synchronization

/// New settings to be applied while the server runs.
package final class SettingChange: Sendable {
    /// All settings, already validated. Those that require a restart keep their old values.
    package let values: SettingValues
    /// The names of the settings that changed.
    package let names: Set<String>
    private let handled = Mutex<Set<String>>([])

    /// Applies the new settings to one part. It cannot fail, so that either all parts apply them or none does.
    package typealias Step = @Sendable () -> Void

    package init(_ values: SettingValues, names: Set<String>) {
        self.values = values
        self.names = names
    }

    /// Returns whether any of `specs` changed, and marks them as handled by the caller.
    package func concerns(_ specs: SettingSpec...) -> Bool {
        handled.withLock { $0.formUnion(specs.map(\.name)) }
        return specs.contains { names.contains($0.name) }
    }

    /// The changed settings that no part handles.
    var unhandled: [String] { names.subtracting(handled.withLock { $0 }).sorted() }
}
