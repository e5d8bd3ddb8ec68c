import HTTPServer
package import RegistryStore

/// The limits that the key spaces of all tenants on a node have in common.
package struct SharedLimits: Sendable {
    let history: HistoryBudget
    let v2Watches: TenantShare
    let v3Watches: TenantShare
    /// The largest v2 response. A listener could never buffer a larger one.
    let responseBytes: Int

    /// - Parameters:
    ///   - historyBytes: the memory for the v2 event histories of all tenants together.
    ///   - responseBytes: nil for the memory that a listener has for responses.
    package init(_ limits: RegistryLimits, historyBytes: Int = 64 << 20, responseBytes: Int? = nil) {
        history = HistoryBudget(limit: historyBytes)
        v2Watches = TenantShare(limits)
        v3Watches = TenantShare(limits)
        self.responseBytes = responseBytes ?? HTTPLimits().heldBytes
    }
}
