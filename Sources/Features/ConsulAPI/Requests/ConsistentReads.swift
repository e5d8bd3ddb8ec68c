import APISupport
import HTTPServer
package import RegistryStore

/// Implements `?consistent` for a node that mirrors an etcd cluster. A standalone node is always consistent, and a
/// gossip cluster has no leader to consult.
package struct ConsistentReads: Sendable {
    /// Returns once the registry shows every committed write to the range.
    package typealias Barrier = @Sendable (KeyRange, Namespace) async throws(RegistryError) -> Void

    private let barrier: Barrier

    package init(barrier: @escaping Barrier) { self.barrier = barrier }

    /// Waits for the data that a request with `?consistent` reads.
    func catchUp(for request: ConsulRequest, at pattern: String) async throws(APIError) {
        guard request.has("consistent") else { return }
        do throws(RegistryError) {
            for (range, namespace) in Self.ranges(of: request, at: pattern) { try await barrier(range, namespace) }
        } catch {
            throw APIError(error, failing: "Cannot serve a consistent read")
        }
    }

    /// Waits for every committed registration, before a request that deregisters whatever the registry shows.
    func catchUpWithCatalog(of namespace: Namespace) async throws(APIError) {
        do throws(RegistryError) {
            for (range, namespace) in Self.catalogRanges(of: namespace) { try await barrier(range, namespace) }
        } catch {
            throw APIError(error, failing: "The change was rejected")
        }
    }

    private static func catalogRanges(of namespace: Namespace) -> [(KeyRange, Namespace)] {
        [(.all, namespace), (NodeRecord.keys, namespace.with(.consul))]
    }

    private static func ranges(of request: ConsulRequest, at pattern: String) -> [(KeyRange, Namespace)] {
        let consul = request.namespace.with(.consul)
        switch pattern.split(separator: "/").dropFirst().first {
        case "kv":
            if KeyValues.isListing(request) {
                let ranges = KeyValues.ranges(prefix: request.name.utf8)
                return [(ranges.values, consul), (ranges.attributes, consul)]
            }
            return [KeyValues.key(of: request.name.utf8), KeyValues.attributesKey(of: request.name.utf8)].map {
                (KeyRange(key: $0, end: []), consul)
            }
        case "txn": return [(.all, consul)]
        case "session": return [(Session.keys, consul)]
        case "catalog", "health": return catalogRanges(of: request.namespace)
        default: return []
        }
    }
}
