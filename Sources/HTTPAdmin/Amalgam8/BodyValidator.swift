import HTTPServer

/// Runs the server's body validation, so that clients can check a body before sending it.
package enum BodyValidator {
    /// Returns why a registration would be rejected, or nil if it is valid.
    package static func refusal(ofInstance body: [UInt8]) -> String? {
        reason { () throws(APIError) in _ = try RegistrationBody(parsing: body) }
    }

    /// Why the `instance` of an export line would be rejected; nil if it is valid.
    package static func refusal(ofImported body: [UInt8], isPlain: Bool) -> String? {
        reason { () throws(APIError) in _ = try ImportedInstance.registration(body, isPlain: isPlain) }
    }

    /// Returns why a definition would be rejected, or nil if it is valid.
    package static func refusal(ofDefinition body: [UInt8], of service: String) -> String? {
        reason { () throws(APIError) in
            try DefinitionBody.check(service: service)
            try DefinitionBody.check(body)
        }
    }

    private static func reason(_ check: () throws(APIError) -> Void) -> String? {
        do throws(APIError) {
            try check()
            return nil
        } catch {
            return "\(error.message) (\(error.detail))"
        }
    }
}
