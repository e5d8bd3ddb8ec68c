import RegistryStore
import Synchronization

/// Remembers the VIP addresses of removed instances, to distinguish a client that restarts from one that registers a
/// new address.
final class FormerVIPHolders: Sendable {
    /// Hashes of a tenant, an address and a service, in two generations.
    private let hashes = Mutex<(recent: Set<Int>, older: Set<Int>)>(([], []))
    private let generationSize: Int

    /// - Parameter capacity: The most addresses to remember. Beyond it, the older half is forgotten.
    init(capacity: Int = 16_384) { generationSize = capacity / 2 }

    func contains(_ claim: VIPClaim, in tenant: Namespace) -> Bool {
        let hash: Int = Self.hash(claim.address, claim.service, tenant)
        return hashes.withLock { $0.recent.contains(hash) || $0.older.contains(hash) }
    }

    /// Follows the removal of an entry. It does not call the registry.
    func didRemove(_ entry: Entry) {
        if let instance = entry.instance, instance.origin == EurekaInstance.origin {
            for address in VIPDirectory.claimableAddresses(of: instance) {
                let hash: Int = Self.hash(address, instance.service, entry.namespace)
                hashes.withLock { hashes in
                    if hashes.recent.count >= generationSize { hashes.older = exchange(&hashes.recent, with: []) }
                    hashes.recent.insert(hash)
                }
            }
        } else if entry.key.starts(with: VIPClaim.recordPrefix), let claim = VIPClaim(entry) {
            // A service whose claim has lapsed starts over.
            let hash: Int = Self.hash(claim.address, claim.service, entry.namespace)
            hashes.withLock { hashes in
                hashes.recent.remove(hash)
                hashes.older.remove(hash)
            }
        }
    }

    private static func hash(_ address: String, _ service: String, _ namespace: Namespace) -> Int {
        [namespace.tenant, address.uppercased(), service.lowercased()].hashValue
    }
}
