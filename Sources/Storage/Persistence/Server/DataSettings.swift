import FoundationEssentials
import Persistence

/// The validated settings for persistence: the data directory and its sync mode.
struct DataSettings: Sendable {
    let directory: String
    let sync: RegistryPersister.Sync
    /// The setting and its value, for error messages.
    let place: String

    /// Returns nil if no data directory is configured.
    init?(_ values: SettingValues) throws(UserError) {
        guard let directory = values.value(StoreSettings.dataDirectory) else { return nil }
        self.directory = directory
        sync = values.value(StoreSettings.sync).flatMap { RegistryPersister.Sync(rawValue: $0) } ?? .interval
        place = values.place(StoreSettings.dataDirectory.spec.name) + " \(directory)"
        // A missing directory is created at startup.
        guard FileManager.default.fileExists(atPath: directory) else { return }
        guard FileManager.default.fileExists(atPath: directory + "/.") else {
            throw UserError(
                what: place, why: "is not a directory", remedy: "specify a directory; regdns creates it if needed")
        }
        guard FileManager.default.isWritableFile(atPath: directory) else {
            throw UserError(
                what: place, why: "is not writable by this user",
                remedy: "change its owner or permissions, or choose another directory")
        }
    }

    /// Returns warnings about persistence settings that have no effect.
    static func warnings(_ values: SettingValues, store: StoreConfiguration) -> [String] {
        let directory = StoreSettings.dataDirectory.spec.name
        let sync = StoreSettings.sync.spec.name
        let hasDirectory = values.value(StoreSettings.dataDirectory) != nil
        if hasDirectory, store.account.isExternal {
            let why = "the store is \(store.account.name), which persists the registry itself"
            return ["\(values.place(directory)) has no effect: \(why)"]
        }
        if !hasDirectory, values.value(StoreSettings.sync) == "always" {
            return ["\(values.place(sync)) has no effect: nothing is persisted without --data-dir"]
        }
        return []
    }
}

extension UserError {
    /// Creates an error for an unusable data directory.
    init(_ error: DataDirectoryError, _ data: DataSettings) {
        let isItself = error.path == data.directory
        self.init(
            what: data.place, why: isItself ? error.reason : "\(error.path) \(error.reason)", remedy: error.remedy)
    }
}
