package import HTTPServer
package import RegistryStore

/// The `instance` of an export line. It is validated like a registration, except that the status and the sizes may be
/// anything that another API accepts: the store's limits apply to those.
package enum ImportedInstance {
    /// Whether the endpoint and the status pass validation unchanged, so that the export line needs no `details` field.
    package static func isPlain(_ instance: InstanceAttributes) -> Bool {
        RegistrationBody.endpointTypes.contains(instance.endpointType) && !instance.endpoint.isEmpty
            && !instance.status.isEmpty && instance.status == instance.status.uppercased()
    }

    /// - Parameter isPlain: false for a line with `details`, whose endpoint and status are taken as they are.
    package static func registration(_ body: [UInt8], isPlain: Bool) throws(APIError) -> Registration {
        let body = try RegistrationBody(parsing: body, rules: isPlain ? .plainImport : .exactImport)
        return body.registration(id: body.id)
    }
}
