import APISupport
import Discovery
import HTTPServer
import RegistryStore

/// Serves `/api/v1/sources/ssdp/urns`, where operators read and change the list of accepted URNs at run time. The list
/// has the format of RackHD's `registry.json`.
struct SSDPAPI: Sendable {
    static let path = "/api/v1/sources/ssdp/urns"

    let list: SSDPURNList
    let registry: Registry
    let writer: any RegistryWriter

    private static let changeFailed = APIError(
        .badRequest, "Failed to change the URNs", detail: "the body is not a valid URN list")

    func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ more: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            routes.add(method, Self.path + more, Operation(name, access: .tenant, handle: handle).forOperators)
        }
        add(.get, "", "SSDPURNs") { _ throws(APIError) in response(list.current().names) }
        add(.put, "", "SetSSDPURNs") { invocation throws(APIError) in
            let names = try Self.names(invocation.call.body)
            return try await change { (urns) throws(APIError) in urns = names }
        }
        add(.post, "", "AddSSDPURNs") { invocation throws(APIError) in
            let added = try Self.names(invocation.call.body)
            return try await change { (urns) throws(APIError) in
                do throws(SSDPNames.ParseError) {
                    for (urn, tag) in added.tags.sorted(by: { $0.key < $1.key }) { try urns.add(urn, tag: tag) }
                } catch {
                    throw Self.changeFailed.with(detail: "the result \(error.reason)")
                }
            }
        }
        add(.delete, "/{urn}", "RemoveSSDPURN") { invocation throws(APIError) in
            let urn = invocation.parameters[0]
            return try await change { (urns) throws(APIError) in
                guard urns.remove(urn) else {
                    throw APIError(.notFound, "URN not found", detail: "urn: \"\(urn.prefix(255))\" is not listed")
                }
            }
        }
        add(.delete, "", "ForgetSSDPURNs") { _ throws(APIError) in
            let (namespace, key) = (SSDPURNList.storeLocation.namespace, SSDPURNList.storeLocation.key)
            try await writer.apply([.delete(namespace: namespace, key: key)], failing: Self.changeFailed.message)
            return response(list.current().names)
        }
    }

    private static func names(_ body: [UInt8]) throws(APIError) -> SSDPNames {
        do throws(SSDPNames.ParseError) {
            return try SSDPNames(parsing: body)
        } catch {
            throw changeFailed.with(detail: "the body \(error.reason)")
        }
    }

    private func response(_ names: SSDPNames) -> HTTPResponse {
        HTTPResponse(status: .ok, headers: [.contentType: HTTPResponse.jsonType], body: .bytes(names.json))
    }

    /// Applies `body` to the current list and stores the result, retrying on conflicts.
    private func change(_ body: (inout SSDPNames) throws(APIError) -> Void) async throws(APIError) -> HTTPResponse {
        let (namespace, key) = SSDPURNList.storeLocation
        var names: SSDPNames = list.current().names
        try await registry.update(through: writer, failing: Self.changeFailed.message) { () throws(APIError) in
            let entry = registry.entry(namespace: namespace, key: key)
            names = list.current().names
            try body(&names)
            return Intent.put(.bytes(names.json), at: key, in: namespace, lease: .permanent, over: entry)
        }
        return response(names)
    }
}
