import APISupport
import JSON
import RegistryStore

/// Applies a scoped token to v2 requests.
extension KeysRequest {
    /// Throws unless the token allows the request.
    func check(_ parameters: KeysParameters, _ access: ScopedAccess) throws(V2Error) {
        let below = KeyRange(prefix: key + [UInt8(ascii: "/")])
        let file = KeyRange(key: key, end: [])
        do throws(RegistryError) {
            switch method {
            case "POST":
                // The key is an index, which becomes the instance's last label.
                try access.checkWrite(key: below.lower + Array("0".utf8), value: parameters.value)
            case "PUT", "DELETE":
                let marker: Entry? = keyspace.registry.entry(
                    namespace: keyspace.markers, key: DirectoryMarker.key(of: key))
                let isDirectory: Bool = parameters.directory || self.isDirectory(below)
                // The prefix `/a/` covers the directory `/a`, but not a file with that name.
                if !isDirectory || keyspace.registry.entry(namespace: keyspace.namespace, key: key) != nil {
                    try access.checkWrite(key: key, value: method == "PUT" ? parameters.value : nil)
                } else if method == "PUT", marker.map(DirectoryMarker.init)?.services != nil {
                    // Other services' keys outlive a scoped directory, so they need not block its renewal.
                    try access.checkOwns(directory: key)
                } else {
                    try access.checkWrite(below)
                }
                if !access.serviceKeys.contains(key) { try access.checkWrite(below) }
            default:
                try access.checkRead(below)
                if keyspace.registry.entry(namespace: keyspace.namespace, key: key) != nil {
                    try access.checkRead(file)
                }
            }
        } catch {
            throw keyspace.v2Error(error)
        }
    }

    /// Returns the response to a user who may not write this value. `HTTPAuthorizer` has checked the key.
    func denial(ofValueIn parameters: KeysParameters, _ access: ScopedAccess) -> EtcdResponse? {
        do throws(RegistryError) {
            if method == "PUT" { try access.checkUserValue(parameters.value, of: key) }
            if method == "POST" { try access.checkUserValue(parameters.value, of: key + "/0".utf8) }
            return nil
        } catch {
            var response: EtcdResponse = HTTPAuthorizer.unauthorized
            let cause = String(decoding: keyspace.v2Error(error).cause, as: UTF8.self)
            response.body = JSONWriter.etcdObject { $0.member("message", "Insufficient credentials: \(cause)") }
            return response
        }
    }

    private func isDirectory(_ below: KeyRange) -> Bool {
        if case .directory? = keyspace.find(key) { return true }
        // Keys that are not clean paths have no node, but are deleted with the directory.
        return keyspace.registry.range(namespace: keyspace.namespace, lower: below.lower, upper: below.upper, limit: 0)
            .totalCount > 0
    }
}

extension EtcdResponse {
    /// Returns a v2 response without the values that the token may not see.
    func filtered(by access: ScopedAccess) -> EtcdResponse {
        guard status < 300 else { return self }
        var response = self
        if !body.isEmpty { response.body = Self.filtered(body, access) }
        response.events = events.map { events in
            EtcdEventStream(
                next: { await events.next().map { Self.filtered($0, access) } }, cancel: events.cancel,
                end: { events.end })
        }
        return response
    }

    private static func filtered(_ document: [UInt8], _ access: ScopedAccess) -> [UInt8] {
        ((try? JSONValue.parse(document)).map { filtered($0, access).serialized() } ?? []) + [UInt8(ascii: "\n")]
    }

    private static func filtered(_ json: JSONValue, _ access: ScopedAccess) -> JSONValue {
        if let nodes = json.arrayValue { return .array(nodes.map { filtered($0, access) }) }
        guard case .object(let fields) = json else { return json }
        let key: [UInt8] = Array(json.text("key").utf8)
        return .object(
            fields.map { name, value in
                guard name == "value", let text = value.stringValue else { return (name, filtered(value, access)) }
                // A watch on a directory also reports a file that takes its name.
                let isReadable: Bool = access.serviceKeys.contains(key) || access.scope.includes(key: key)
                let visible: [UInt8] = isReadable ? access.visible(Array(text.utf8), of: key) : []
                return (name, .string(String(decoding: visible, as: UTF8.self)))
            })
    }
}
