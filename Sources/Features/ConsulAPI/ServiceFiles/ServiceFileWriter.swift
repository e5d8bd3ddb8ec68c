import Basics
import HTTPServer
import JSON
import RegistryStore

/// Registers the definitions of files at this agent, as a client on this machine would, in the default namespace.
///
/// A definition is written when it is new or has changed, and on a reload. In between, clients may modify or deregister
/// it, as in Consul. The store marks what came from a file, so what no file defines is removed even after a restart.
struct ServiceFileWriter {
    private let api: ConsulAPI
    private var definitions = ServiceDefinitions()
    /// The IDs of the definitions that have yet to be written.
    private var pendingServices: Set<String> = []
    private var pendingChecks: Set<String> = []

    init(api: ConsulAPI) { self.api = api }

    /// Replaces the definitions. The next `write` applies them.
    ///
    /// - Parameter isReload: Whether to write the unchanged definitions too.
    mutating func use(_ next: ServiceDefinitions, isReload: Bool) {
        let changedServices = next.services.filter { id, service in
            guard !isReload, !pendingServices.contains(id), let old = definitions.services[id]?.record else {
                return true
            }
            return old.extra != service.record.extra || old.baseRegistration != service.record.baseRegistration
        }
        let changedChecks = next.checks.filter { id, new in
            guard !isReload, !pendingChecks.contains(id), let old = definitions.checks[id] else { return true }
            return old.serviceID != new.serviceID || old.check.storedJSON != new.check.storedJSON
        }
        (definitions, pendingServices, pendingChecks) = (next, Set(changedServices.keys), Set(changedChecks.keys))
    }

    /// Writes the pending definitions and removes the obsolete ones. Returns the errors; the next call tries again.
    mutating func write() async -> [String] {
        var errors: [String] = []
        if !pendingServices.isEmpty || !pendingChecks.isEmpty {
            api.agent.members.markInUse()
            await api.recoverBeforeWrite()
        }
        for id in pendingServices.sorted() where !Task.isCancelled {
            guard let service = definitions.services[id] else { continue }
            do throws(APIError) {
                try await api.register(service.record, replacesChecks: false, isLocalClient: true, in: .default)
                pendingServices.remove(id)
            } catch {
                errors.append("\(service.location): \(error.summary)")
            }
        }
        errors += await removeObsolete()
        for id in pendingChecks.sorted() where !Task.isCancelled {
            guard let standalone = definitions.checks[id] else { continue }
            do throws(APIError) {
                try await api.register(
                    standalone.check, ofService: standalone.serviceID, isLocalClient: true, in: .default)
                pendingChecks.remove(id)
            } catch {
                errors.append("\(standalone.location): \(error.summary)")
            }
        }
        return errors.map(PlainText.oneLine)
    }

    /// This runs on every pass, because a peer may send this node its earlier registrations at any time.
    private func removeObsolete() async -> [String] {
        var errors: [String] = []
        api.inventory.refresh()
        for (key, content) in api.inventory.fileContent where key.namespace == .default {
            let serviceID: String? =
                if case .service(let storeID) = key.holder { NodeServiceID(storeID).id } else { nil }
            // Writing a service replaces its checks.
            if let serviceID, definitions.services[serviceID] != nil { continue }
            do throws(APIError) {
                if let serviceID, content.isService {
                    _ = try await api.changes.deregister(node: api.agent.node, id: serviceID, in: .default)
                    continue
                }
                for id in content.checkIDs {
                    if let defined = definitions.checks[id], defined.serviceID == serviceID { continue }
                    let holder = key.isNode ? .node(api.agent.node) : key.holder
                    try await api.changes.set(check: nil, id: id, of: holder, in: .default)
                }
            } catch {
                let subject = serviceID.map { "the service \(PlainText.quoted($0))" } ?? "the node"
                errors.append("cannot remove an obsolete definition of \(subject): \(error.summary)")
            }
        }
        return errors.sorted()
    }
}
