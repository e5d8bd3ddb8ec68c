package import Settings

/// The validated settings of all enabled sources.
package struct DiscoveryConfiguration: Sendable {
    package private(set) var sources: [any DiscoverySource] = []
    /// Warnings about source settings that have no effect or are unsafe.
    package private(set) var warnings: [String] = []
    /// Warnings that are listed after those about the listeners (see `DiscoverySource.hasLateWarnings`).
    package private(set) var lateWarnings: [String] = []

    /// Parses the settings of each kind of source, in order, and throws the first error.
    ///
    /// - Parameter usedElsewhere: Source settings that another enabled feature reads. They cause no warning when their
    ///   source is disabled.
    package init(
        _ kinds: [any DiscoverySource.Type], _ values: SettingValues, environment: SourceEnvironment,
        usedElsewhere: [SettingSpec] = []
    ) throws(UserError) {
        for kind in kinds {
            let source = try kind.init(values, environment: environment)
            if let source { sources.append(source) }
            let lines = source?.warnings ?? Self.disabledWarnings(kind, values, except: usedElsewhere)
            if kind.hasLateWarnings { lateWarnings += lines } else { warnings += lines }
        }
    }

    /// Validates the files of all sources for `check-config`, and returns warnings about them.
    package func check() throws(UserError) -> [String] {
        var warnings: [String] = []
        for source in sources { warnings += try source.check() }
        return warnings
    }

    /// Returns a warning for each setting of a disabled source that is set anyway.
    private static func disabledWarnings(
        _ kind: any DiscoverySource.Type, _ values: SettingValues, except used: [SettingSpec]
    ) -> [String] {
        // A source's first setting is the one that enables it.
        guard let enabling = kind.settings.first else { return [] }
        let unused = kind.settings.dropFirst().filter { setting in !used.contains { $0.name == setting.name } }
        return values.noEffectWarnings(unused, because: "--\(enabling.name) is not set")
    }
}
