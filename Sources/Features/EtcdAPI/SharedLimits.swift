import APISupport
import GRPC
package import RegistryStore
package import ServerRuntime

/// The etcd API's node-wide limits on memory and watches, which all tenants share.
package struct SharedLimits: Sendable {
    let history: HistoryBudget
    /// Divides the node's v2 watch slots among the tenants. `v3Watches` does the same for v3.
    let v2Watches: TenantShare
    let v3Watches: TenantShare
    /// The maximum size of a v2 response, in bytes. An HTTP listener could not buffer a larger one.
    let responseBytes: Int
    /// The maximum size of a v3 response, in bytes. A connection could not buffer a larger one.
    let v3ResponseBytes: Int
    let memory: MemoryPlan
    /// Logs rejected writes of SkyDNS keys, at one rate for all tenants.
    var rejections: RejectionLog?

    /// - Parameters:
    ///   - historyBytes: The memory budget for the v2 event histories of all tenants together. Nil takes it from
    ///     `memory`.
    ///   - responseBytes: The maximum size of a v2 response. Nil takes it from `memory`.
    package init(
        _ limits: RegistryLimits, memory: MemoryPlan = .unlimited, historyBytes: Int? = nil, responseBytes: Int? = nil
    ) {
        self.memory = memory
        history = HistoryBudget(limit: historyBytes ?? memory.bytes(for: .etcdHistory))
        v2Watches = TenantShare(limits)
        v3Watches = TenantShare(limits)
        self.responseBytes = responseBytes ?? memory.responseBytes(within: .etcdBuffers)
        v3ResponseBytes = min(GRPCServerConfiguration().maxConnectionBytes, memory.responseBytes(within: .etcdBuffers))
    }
}
