import HTTPServer

/// What the server would say to a body, for those who ask before they send it.
package enum BodyCheck {
    /// Why an instance would be refused; nil when it would not.
    package static func refusal(ofInstance body: [UInt8]) -> String? {
        reason { () throws(APIError) in _ = try RegistrationBody(parsing: body) }
    }

    /// Why the `instance` of an export line would be rejected; nil if it is valid.
    package static func refusal(ofImported body: [UInt8], isPlain: Bool) -> String? {
        reason { () throws(APIError) in _ = try ImportedInstance.registration(body, isPlain: isPlain) }
    }

    /// Why a definition would be refused; nil when it would not.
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
