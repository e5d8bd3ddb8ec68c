import Discovery
import Files
package import RegistryStore
package import Settings
import Synchronization

/// The list of accepted URNs: the one that operators set through the HTTP API, or else the one in this node's file.
///
/// The operators' list is a registry entry, so it is persisted and replicated like any other.
package final class SSDPURNList: Sendable {
    /// The namespace and key of the operators' list.
    static let storeLocation = (namespace: Namespace.default.with(.settings), key: Array("ssdp/urns".utf8))

    private struct State: Sendable {
        var files = WatchedFiles()
        /// The last valid list read from the file.
        var fileList = SSDPNames()
        var fileError: String?
        /// The parsed registry entry, cached by revision. `names` is nil if the entry is invalid.
        var registryList: (revision: Int64, names: SSDPNames?)?
    }

    private static let maxFileBytes = 1 << 20

    private let file: String?
    private let registry: Registry?
    private let state = Mutex(State())

    /// Throws if the file is not a valid list, because the source would otherwise start and silently discover nothing.
    ///
    /// - Parameter registry: The registry that holds the operators' list, or nil to use only the file.
    package init(file: String?, registry: Registry?) throws(UserError) {
        let usesRackHDList = file == SSDPSettings.rackHD
        self.file = usesRackHDList ? nil : file
        self.registry = registry
        if usesRackHDList { state.withLock { $0.fileList = .rackHD } }
        guard let file = self.file else { return }
        readFile(file)
        if let problem = state.withLock({ $0.fileError }) {
            throw UserError(
                what: "--catalog-ssdp-urns \(file)", why: problem,
                remedy: #"expected a JSON file such as {"ssdp": {"tags": {"RackHD": ["urn:…"]}}}"#)
        }
    }

    private func readFile(_ path: String) {
        state.withLock { state in
            do throws(TextFile.ReadError) {
                let bytes = try state.files.readText(path, maxBytes: Self.maxFileBytes)
                do throws(SSDPNames.ParseError) {
                    state.fileList = try SSDPNames(parsing: bytes)
                    state.fileError = nil
                } catch {
                    state.fileError = error.reason
                }
            } catch {
                state.fileError = error.why
            }
        }
    }

    /// Returns the current list and any problem with it. Reloads the file if it has changed.
    func current() -> (names: SSDPNames, problem: String?) {
        if let file, state.withLock({ $0.files.haveChanged }) { readFile(file) }
        let entry = registry?.entry(namespace: Self.storeLocation.namespace, key: Self.storeLocation.key)
        return state.withLock { state in
            if let entry {
                if state.registryList?.revision != entry.modRevision {
                    state.registryList = (entry.modRevision, entry.storedValue.flatMap { try? SSDPNames(parsing: $0) })
                }
                if let names = state.registryList?.names { return (names, nil) }
                return (state.fileList, "the URN list stored in the registry is invalid; using the list from the file")
            }
            let problem = state.fileError.map { "\(file ?? "") \($0); still using the previous URN list" }
            return (state.fileList, problem)
        }
    }
}
