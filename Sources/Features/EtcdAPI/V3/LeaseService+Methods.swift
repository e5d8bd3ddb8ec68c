import EtcdMessages
import GRPC
import RegistryStore

/// The `Lease` methods that can involve many keys or leases. Large cases run off the connection's event loop.
extension LeaseService {
    var revokeMethod: GRPCMethod {
        .immediateOrLater { buffer, _ throws(GRPCStatus) in
            let request: EtcdLeaseRevokeRequest = try Messages.read(buffer)
            return try context.respond(isLarge: hasManyKeys(request.id), mayWrite: true) { () throws(GRPCStatus) in
                try Messages.write(try revoke(request))
            }
        }
    }

    var timeToLiveMethod: GRPCMethod {
        .immediateOrLater { buffer, _ throws(GRPCStatus) in
            let request: EtcdLeaseTimeToLiveRequest = try Messages.read(buffer)
            return try context.respond(isLarge: request.keys && hasManyKeys(request.id)) { () throws(GRPCStatus) in
                try Messages.write(try timeToLive(request))
            }
        }
    }

    var leasesMethod: GRPCMethod {
        .immediateOrLater { buffer, _ throws(GRPCStatus) in
            let request: EtcdLeaseLeasesRequest = try Messages.read(buffer)
            let isLarge = context.registry.counts().leases > LargeResponseBuilder.keys
            return try context.respond(isLarge: isLarge) { () throws(GRPCStatus) in
                try Messages.write(try leases(request))
            }
        }
    }

    private func hasManyKeys(_ id: Int64) -> Bool {
        context.registry.keyCount(of: context.leaseID(id)) > LargeResponseBuilder.keys
    }
}
