import HTTPServer
import JSON
import RegistryStore

/// Consul's anti-entropy for service definitions: an agent reverts catalog writes to its services.
extension ConsulAPI {
    /// How long such a catalog write stays in effect, in milliseconds. In Consul it is up to a minute or two.
    static let resyncMilliseconds: Int64 = 10_000

    /// Restores the definitions that are due. One that fails is tried again by the next call.
    func resyncServices() async throws(APIError) {
        var failure: APIError?
        let latest = changes.clock.monotonicMilliseconds() - Self.resyncMilliseconds
        for (key, since) in inventory.overwrittenSince where since <= latest {
            do throws(APIError) {
                try await changes.applyWithRetry { resyncIntents(for: key) }
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    private func resyncIntents(for key: RecordKey) -> [Intent] {
        guard let entry = key.entry(in: changes.registry), let known = ServiceRecord(consul: entry),
            known.agentDefinition != nil
        else { return [] }
        var record = known.asDefinedAtAgent
        if record.enableTagOverride { record.tags = known.tags }
        return changes.registrationIntents(
            record, over: entry, known, heartbeats: [], rewriting: entry, in: key.namespace)
    }
}

extension ServiceRecord {
    /// The service without the catalog writes that its agent has yet to revert.
    var asDefinedAtAgent: ServiceRecord {
        var record = self
        record.agentDefinition = nil
        guard let saved = agentDefinition.flatMap({ JSONSlice(Array($0.utf8)) })?.fields else { return record }
        record.name = saved.member("Service")?.stringValue ?? name
        record.tags = saved.member("Tags")?.elements.compactMap(\.stringValue) ?? []
        record.meta = Self.meta(saved.member("Meta").map { Array($0.bytes) })
        record.port = Int(clamping: saved.member("Port")?.int64Value ?? 0)
        record.readDefinition(saved)
        return record
    }
}
