import Catalogs
import RegistryStore
import Synchronization
import TextFiles

/// Which URNs count now: those that operators have set for all nodes, else those of this node's file.
///
/// The operators' list is an entry of the registry. So it lives as long as the registry does, and other nodes have it.
final class SSDPList: Sendable {
    /// Where the operators' list lies.
    static let place = (namespace: Namespace.default.with(.settings), key: Array("ssdp/urns".utf8))

    private struct State: Sendable {
        var files = FollowedFiles()
        /// The last content that could be used.
        var ofFile = SSDPNames()
        var fileFault: String?
        /// What the registry's entry was read as; nil when it is no list.
        var ofRegistry: (revision: Int64, names: SSDPNames?)?
    }

    private static let octetsMax = 1 << 20

    private let file: String?
    private let registry: Registry?
    private let state = Mutex(State())

    /// Throws when the file is no list: a server that starts and takes nothing from the network helps nobody.
    ///
    /// - Parameter registry: nil where operators can set nothing.
    init(file: String?, registry: Registry?) throws(UserError) {
        let isOfRackHD = file == SSDPSettings.ofRackHD
        self.file = isOfRackHD ? nil : file
        self.registry = registry
        if isOfRackHD { state.withLock { $0.ofFile = .ofRackHD } }
        guard let file = self.file else { return }
        readFile(file)
        if let fault = state.withLock({ $0.fileFault }) {
            throw UserError(
                what: "--catalog-ssdp-urns \(file)", why: fault,
                remedy: #"expected a JSON file such as {"ssdp": {"tags": {"RackHD": ["urn:…"]}}}"#)
        }
    }

    private func readFile(_ path: String) {
        state.withLock { state in
            do throws(TextFile.ReadError) {
                let octets = try state.files.readText(path, maxBytes: Self.octetsMax)
                do throws(SSDPNames.Fault) {
                    state.ofFile = try SSDPNames(parsing: octets)
                    state.fileFault = nil
                } catch {
                    state.fileFault = error.reason
                }
            } catch {
                state.fileFault = error.why
            }
        }
    }

    /// The list, and what is wrong with it. Reads the file again when it has changed.
    func look() -> (names: SSDPNames, problem: String?) {
        if let file, state.withLock({ $0.files.haveChanged }) { readFile(file) }
        let entry = registry?.entry(namespace: Self.place.namespace, key: Self.place.key)
        return state.withLock { state in
            if let entry {
                if state.ofRegistry?.revision != entry.modRevision {
                    state.ofRegistry = (entry.modRevision, entry.storedValue.flatMap { try? SSDPNames(parsing: $0) })
                }
                if let names = state.ofRegistry?.names { return (names, nil) }
                return (state.ofFile, "the URN list stored in the registry is invalid; using the list from the file")
            }
            let fault = state.fileFault.map { "\(file ?? "") \($0); still using the previous URN list" }
            return (state.ofFile, fault)
        }
    }
}
