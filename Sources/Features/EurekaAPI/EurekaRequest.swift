import APISupport
import HTTPServer
import RegistryStore

/// A Eureka API request.
struct EurekaRequest: Sendable {
    /// The lists that `ResponseCache` holds.
    enum CachedList: String {
        case application, vip, secureVIP
    }

    let dialect: Dialect
    private let invocation: Invocation
    /// The number of path parameters that belong to the mount prefix.
    private let prefixParameterCount: Int

    init(_ invocation: Invocation, _ dialect: Dialect, skipping prefixParameterCount: Int) {
        self.invocation = invocation
        self.dialect = dialect
        self.prefixParameterCount = prefixParameterCount
    }

    var namespace: Namespace { invocation.namespace }
    var body: [UInt8] { invocation.call.body }
    /// The first path parameter: an application, a VIP address or an instance ID.
    var name: String { invocation.parameters[prefixParameterCount] }
    /// The instance ID, which follows the application in the path.
    var id: String { invocation.parameters[prefixParameterCount + 1] }

    /// Whether to respond with XML, which depends on the dialect and the `Accept` header.
    var wantsXML: Bool { dialect.writesXML(accept: invocation.call.headers[.accept]) }

    /// The representation of the application list that the client wants.
    var listKey: ListCache.Key {
        ListCache.Key(
            namespace: namespace, dialect: dialect, isXML: wantsXML,
            isCompressed: HeaderText.acceptsGzip(invocation.call.headers[.acceptEncoding]))
    }

    func responseKey(_ list: CachedList) -> ResponseKey {
        let format: String = (dialect == .netflix ? "netflix" : "a8") + (wantsXML ? "-xml" : "-json")
        return ResponseKey(["eureka", format, list.rawValue, name], of: invocation.call, in: namespace)
    }

    func query() throws(APIError) -> [(name: String, value: String)] {
        guard let items = URLText.queryItems(invocation.call.query ?? "") else {
            throw APIError(.badRequest, "Malformed query", detail: "query: \(URLText.invalidEncodingDetail)")
        }
        return items
    }

    /// Returns the first value of a query parameter; nil if it is missing or empty.
    func query(_ name: String) throws(APIError) -> String? {
        try query().first { $0.name == name }.flatMap { $0.value.isEmpty ? nil : $0.value }
    }

    /// Returns the client's `lastDirtyTimestamp` in Unix milliseconds; nil in Amalgam8's dialect, which ignores it.
    func lastDirty() throws(APIError) -> Int64? {
        guard dialect == .netflix, let text = try query("lastDirtyTimestamp") else { return nil }
        guard let time = Int64(text) else {
            throw APIError(
                .badRequest, "Malformed query", detail: "lastDirtyTimestamp: \"\(text)\", expected milliseconds")
        }
        return time
    }
}
