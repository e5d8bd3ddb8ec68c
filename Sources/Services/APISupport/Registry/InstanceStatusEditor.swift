package import HTTPServer
package import RegistryStore

/// Sets the status of instances that were registered through one compatible API, following that API's rules.
///
/// The dashboard uses it so that it needs no knowledge of those APIs. The caller is responsible for authorization.
package protocol InstanceStatusEditor: Sendable {
    /// The `InstanceAttributes.origin` of the instances that it can change.
    var instanceOrigin: String { get }

    /// The statuses to offer to a user, in display order.
    var selectableStatuses: [String] { get }

    func setStatus(_ status: String, service: String, id: String, in namespace: Namespace) async throws(APIError)
}
