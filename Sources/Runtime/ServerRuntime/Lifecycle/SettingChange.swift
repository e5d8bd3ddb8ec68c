import Synchronization

/// New settings to be applied while the server runs.
final class SettingChange: Sendable {
    /// The complete settings. Those that require a restart keep their old values.
    let settings: ServeSettings
    /// The names of the settings that changed.
    let names: Set<String>
    private let taken = Mutex<Set<String>>([])

    /// Applies the new settings to one part. It cannot fail, so that either all parts apply them or none does.
    typealias Step = @Sendable () -> Void

    init(_ settings: ServeSettings, names: Set<String>) {
        self.settings = settings
        self.names = names
    }

    /// Returns whether any of `specs` changed, and marks them as handled by the caller.
    func concerns(_ specs: SettingSpec...) -> Bool {
        taken.withLock { $0.formUnion(specs.map(\.name)) }
        return specs.contains { names.contains($0.name) }
    }

    /// The changed settings that no part handles.
    var left: [String] { names.subtracting(taken.withLock { $0 }).sorted() }
}
