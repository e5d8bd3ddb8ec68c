import HTTPServer
package import RegistryStore

/// The etcd API's node-wide limits on memory and watches, which all tenants share.
package struct SharedLimits: Sendable {
    let history: HistoryBudget
    /// Divides the node's v2 watch slots among the tenants. `v3Watches` does the same for v3.
    let v2Watches: TenantShare
    let v3Watches: TenantShare
    /// The maximum size of a v2 response, in bytes. An HTTP listener could not buffer a larger one.
    let responseBytes: Int

    /// - Parameters:
    ///   - historyBytes: The memory budget for the v2 event histories of all tenants together.
    ///   - responseBytes: The maximum size of a v2 response, or nil to use the default of `HTTPLimits.heldBytes`.
    package init(_ limits: RegistryLimits, historyBytes: Int = 64 << 20, responseBytes: Int? = nil) {
        history = HistoryBudget(limit: historyBytes)
        v2Watches = TenantShare(limits)
        v3Watches = TenantShare(limits)
        self.responseBytes = responseBytes ?? HTTPLimits().heldBytes
    }
}
