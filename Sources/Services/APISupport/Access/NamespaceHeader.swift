package import HTTPServer
import RegistryStore

/// The `X-Regdns-Namespace` request header. An operator selects a namespace with it. A tenant may only repeat its own.
package enum NamespaceHeader {
    package static let name = HeaderName("X-Regdns-Namespace")

    /// The namespace that the request names, or nil if it does not have the header.
    static func value(in headers: HTTPFields) throws(APIError) -> Namespace? {
        guard let text = headers[name] else { return nil }
        // Repeated headers are joined with commas, and a comma is also valid in a name.
        guard headers.all.count(where: { $0.name.lowercased() == name.text.lowercased() }) == 1 else {
            throw APIError(.badRequest, invalid, detail: "\(name.text): expected one header, got several")
        }
        let namespace = Namespace(text)
        do throws(RegistryError) {
            try namespace.checkName()
        } catch {
            let reason = APIError(error, failing: invalid).detail
            throw APIError(.badRequest, invalid, detail: "\(name.text): \(reason)")
        }
        return namespace
    }

    /// Throws if a tenant's request names a namespace other than its own.
    static func check(_ headers: HTTPFields, matches allowed: Namespace) throws(APIError) {
        guard let requested = try value(in: headers), requested != allowed else { return }
        throw APIError(
            .forbidden, "Namespace not allowed",
            detail:
                "\(name.text): this request may only use namespace \(quoted(allowed)), not \(quoted(requested)); "
                + "selecting a namespace requires --auth and the operator token")
    }

    /// The error for an endpoint that cannot honour the header.
    ///
    /// - Parameter alternative: what the client should do instead.
    package static func unsupported(_ alternative: String) -> APIError {
        APIError(.forbidden, "Namespace not allowed", detail: "\(name.text) is not supported here; \(alternative)")
    }

    private static let invalid = "Invalid namespace"

    private static func quoted(_ namespace: Namespace) -> String { "\"\(namespace.tenant.prefix(64))\"" }
}
