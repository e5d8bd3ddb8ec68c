import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// etcd's `Lease` service. An entry with its own lease (a v2 TTL, or an HTTP registration) appears as a lease with one
/// key. It can be queried, renewed and revoked like a granted lease, but is not listed.
struct LeaseService: Sendable {
    let context: V3Context
    /// etcd's maximum lease TTL.
    static let maxSeconds: Int64 = 9_000_000_000

    private var registry: Registry { context.registry }

    func grant(_ request: EtcdLeaseGrantRequest) throws(GRPCStatus) -> EtcdLeaseGrantResponse {
        guard request.ttl <= Self.maxSeconds else { throw .leaseTooLong }
        let seconds = max(request.ttl, context.configuration.minLeaseSeconds)
        var response = EtcdLeaseGrantResponse()
        do throws(RegistryError) {
            if let number = request.id == 0 ? taggedNumber() : request.id {
                try context.leaseNumbers.grant(number, milliseconds: seconds * 1000, in: registry)
                response.id = number
            } else {
                let lease = try registry.grantLease(id: nil, milliseconds: seconds * 1000, in: context.namespace)
                response.id = context.leaseNumber(lease.id)
            }
        } catch {
            throw GRPCStatus(error)
        }
        response.header = context.header()
        response.ttl = seconds
        return response
    }

    /// Returns a random lease ID whose high bits are this node's tag, a number that identifies it in a gossip cluster.
    /// Returns nil on a single node, where the registry chooses the ID.
    private func taggedNumber() -> Int64? {
        let tag = context.keyspace.numbers.tag
        guard tag != 0 else { return nil }
        return Int64(tag) << Self.idBits | .random(in: 1..<1 << Self.idBits)
    }

    /// The number of bits of a lease ID below the node tag.
    static let idBits: Int64 = 55

    /// Whether a lease that is unknown here may exist on another node. Reporting it as expired would make the client
    /// abandon its registration. A lease is replicated only with the first key attached to it.
    private func mayExistOnAnotherNode(_ id: Int64) -> Bool {
        context.configuration.isGossipEnabled && id >> Self.idBits != Int64(context.keyspace.numbers.tag)
    }

    func revoke(_ request: EtcdLeaseRevokeRequest) throws(GRPCStatus) -> EtcdLeaseRevokeResponse {
        var response = EtcdLeaseRevokeResponse()
        do throws(RegistryError) {
            response.header = context.header(
                try registry.revokeLease(context.leaseID(request.id), in: context.namespace).revision)
        } catch {
            throw GRPCStatus(error)
        }
        return response
    }

    /// Renews a lease. An unknown lease gets a TTL of 0. If another node may have granted it, the call fails with
    /// `Unavailable` instead, which clients retry on any node until the lease expires by their own clock.
    func keepAlive(_ request: EtcdLeaseKeepAliveRequest) throws(GRPCStatus) -> EtcdLeaseKeepAliveResponse {
        var response = EtcdLeaseKeepAliveResponse()
        response.id = request.id
        do throws(RegistryError) {
            response.ttl = Self.grantedSeconds(
                try registry.keepAlive(context.leaseID(request.id), in: context.namespace))
        } catch {
            guard case .unknownLease = error else { throw GRPCStatus(error) }
            if mayExistOnAnotherNode(request.id) { throw .leaseOnAnotherNode }
        }
        response.header = context.header()
        return response
    }

    /// Returns a lease's remaining time. An unknown lease gets a TTL of -1.
    func timeToLive(_ request: EtcdLeaseTimeToLiveRequest) throws(GRPCStatus) -> EtcdLeaseTimeToLiveResponse {
        var response = EtcdLeaseTimeToLiveResponse()
        response.header = context.header()
        response.id = request.id
        guard let lease = registry.lease(context.leaseID(request.id), in: context.namespace) else {
            response.ttl = -1
            return response
        }
        response.grantedTtl = Self.grantedSeconds(lease)
        // A lease that is not running reports its full TTL.
        response.ttl = lease.remainingMilliseconds.map { $0 / 1000 } ?? response.grantedTtl
        if request.keys { response.keys = context.keys(ofLease: request.id).map { Data($0) } }
        return response
    }

    /// Lists the granted leases, ordered by expiry.
    func leases(_ request: EtcdLeaseLeasesRequest) throws(GRPCStatus) -> EtcdLeaseLeasesResponse {
        var response = EtcdLeaseLeasesResponse()
        response.header = context.header()
        let leases = registry.leases(in: context.namespace).compactMap { registry.lease($0) }
        response.leases = leases.sorted { ($0.remainingMilliseconds ?? .max) < ($1.remainingMilliseconds ?? .max) }
            .map { lease in
                var status = EtcdLeaseStatus()
                status.id = context.leaseNumber(lease.id)
                return status
            }
        return response
    }

    /// Returns the lease length in seconds, rounded up because other APIs use milliseconds.
    private static func grantedSeconds(_ lease: LeaseInfo) -> Int64 { (lease.lengthMilliseconds &+ 999) / 1000 }
}
