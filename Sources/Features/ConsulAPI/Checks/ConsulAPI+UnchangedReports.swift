import APISupport
import HTTPServer
import RegistryStore

/// The fast path for a report that repeats a TTL check's status and output, and so only restarts the TTL.
///
/// It returns nil if the report needs anything else, including an error. `set(_:_:ofCheck:_:)` then handles it.
extension ConsulAPI {
    /// A larger body is not parsed on the event loop.
    private static let maxBodyBytes: Int = 2 * Check.maxOutputBytes

    func tryRepeatUpdate(_ request: ConsulRequest) -> HTTPResponse? {
        guard !changes.registry.isMirror, request.body.count <= Self.maxBodyBytes,
            let (status, output) = try? Self.checkUpdate(in: request)
        else { return nil }
        return tryRepeat(status, output, request)
    }

    func tryRepeat(_ status: Check.Status, _ output: String, _ request: ConsulRequest) -> HTTPResponse? {
        let id: String = request.name
        guard let (heartbeat, holder) = entries(ofCheck: id, in: request.namespace),
            ScopedAccess.current.map({ holder.instance != nil && $0.scope.includes(holder) }) ?? true,
            ServiceRecord.isSettled(holder, check: id, status: status, shortOutput: output)
                || Self.isUnchanged(check: id, of: holder, by: status, output),
            changes.registry.tryRenew(heartbeat)
        else { return nil }
        return HTTPResponse(status: .ok)
    }

    private static func isUnchanged(check id: String, of holder: Entry, by status: Check.Status, _ output: String)
        -> Bool
    {
        let checks: [Check]? =
            holder.instance == nil ? NodeRecord(holder)?.checks : ServiceRecord.settledChecks(of: holder)
        guard let check = checks?.first(where: { $0.id == id }), check.awaitsHeartbeats, !check.isAdopted else {
            return false
        }
        var reported: Check = check
        reported.report(status, output: output)
        return status == check.status && reported.output == check.output
    }

    /// Returns the heartbeat entry of one of this agent's checks, and the service or node that has the check.
    private func entries(ofCheck id: String, in namespace: Namespace) -> (heartbeat: Entry, holder: Entry)? {
        let (records, key) = (namespace.with(.consul), CheckHeartbeat.key(node: agent.node, check: id))
        let containerID: String? = Self.containerID(ofCheck: id)
        return changes.registry.lookUpForRenewal { store in
            if let containerID, store.entry(namespace: namespace, id: containerID) != nil { return nil }
            guard let heartbeat = store.entry(namespace: records, key: key), let service = heartbeat.storedValue
            else { return nil }
            let holder: Entry? =
                service.isEmpty
                ? store.entry(namespace: records, key: NodeRecord.key(of: agent.node))
                : store.entry(namespace: namespace, id: String(decoding: service, as: UTF8.self))
            return holder.map { (heartbeat, $0) }
        }
    }
}
