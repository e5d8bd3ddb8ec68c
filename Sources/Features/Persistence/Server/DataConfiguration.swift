import FoundationEssentials
package import Settings

/// The validated settings for persistence: the data directory and its sync mode.
package struct DataConfiguration: Sendable {
    package let directory: String
    package let sync: RegistryPersister.Sync
    /// The setting and its value, for error messages.
    package let location: String

    /// Returns nil if no data directory is configured.
    package init?(_ values: SettingValues) throws(UserError) {
        guard let directory = values.value(PersistenceSettings.dataDirectory) else { return nil }
        self.directory = directory
        sync = values.value(PersistenceSettings.sync).flatMap { RegistryPersister.Sync(rawValue: $0) } ?? .interval
        location = values.location(of: PersistenceSettings.dataDirectory.spec.name) + " \(directory)"
        // A missing directory is created at startup.
        guard FileManager.default.fileExists(atPath: directory) else { return }
        guard FileManager.default.fileExists(atPath: directory + "/.") else {
            throw UserError(
                what: location, why: "is not a directory", remedy: "specify a directory; regdns creates it if needed")
        }
        guard FileManager.default.isWritableFile(atPath: directory) else {
            throw UserError(
                what: location, why: "is not writable by this user",
                remedy: "change its owner or permissions, or choose another directory")
        }
    }

    /// Returns warnings about persistence settings that have no effect.
    ///
    /// - Parameter externalStore: The name of the external store, if there is one and nothing else uses the directory.
    package static func warnings(_ values: SettingValues, externalStore: String?) -> [String] {
        let directory = PersistenceSettings.dataDirectory.spec.name
        let sync = PersistenceSettings.sync.spec.name
        let hasDirectory = values.value(PersistenceSettings.dataDirectory) != nil
        if hasDirectory, let externalStore {
            let why = "the store is \(externalStore), which persists the registry itself"
            return ["\(values.location(of: directory)) has no effect: \(why)"]
        }
        if !hasDirectory, values.value(PersistenceSettings.sync) == "always" {
            return ["\(values.location(of: sync)) has no effect: nothing is persisted without --data-dir"]
        }
        return []
    }
}

extension UserError {
    /// Creates an error for an unusable data directory.
    package init(_ error: DataDirectoryError, _ data: DataConfiguration) {
        let isItself = error.path == data.directory
        self.init(
            what: data.location, why: isItself ? error.reason : "\(error.path) \(error.reason)", remedy: error.remedy)
    }
}
