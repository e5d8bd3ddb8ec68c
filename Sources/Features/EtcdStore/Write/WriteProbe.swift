import EtcdMessages
import GRPC
import RegistryStore

/// Finds out whether a cluster that responds to reads refuses or stalls writes, and when that ends.
struct WriteProbe: Sendable {
    let monitor: StoreWriteMonitor
    let connection: ClusterConnection
    let deadline: Duration

    private static let interval: Duration = .seconds(2)
    private static let outOfSpace: String =
        "etcd is out of space; run etcdctl compact, defrag and alarm disarm, and set --auto-compaction-retention"

    var isOutOfSpace: Bool { monitor.problem == Self.outOfSpace }

    /// Records the failure of a write.
    func record(_ status: GRPCStatus) {
        if status.code == .resourceExhausted, status.message.contains("space exceeded") {
            monitor.setRefusal(Self.outOfSpace)
        } else if status.code == .deadlineExceeded || status.message.contains("timed out") {
            monitor.setRefusal("etcd does not commit them in time; check its disks and its log (\(status.message))")
        }
    }

    /// Runs until the task is cancelled. `record` ignores the errors of an outage, which the follower reports.
    func run() async {
        while (try? await Task.sleep(for: Self.interval)) != nil {
            // A node that receives no writes learns of a full cluster from its alarms.
            let status: EtcdStatusResponse? = try? await connection.call(
                "/etcdserverpb.Maintenance/Status", EtcdStatusRequest(), timeout: deadline)
            guard monitor.isRefusing || status?.errors.contains(where: { $0.contains("NOSPACE") }) == true else {
                continue
            }
            // A grant is committed and subject to the quota like a put, but adds no revision.
            var request = EtcdLeaseGrantRequest()
            request.ttl = 1
            do throws(GRPCStatus) {
                let _: EtcdLeaseGrantResponse = try await connection.call(
                    "/etcdserverpb.Lease/LeaseGrant", request, timeout: deadline)
                monitor.setRefusal(nil)
            } catch {
                record(error)
            }
        }
    }
}
