import CommandSupport
import HTTPClient
import NIOHTTP1
import RegistryClient
import Settings

/// The key-value store, which the Consul API serves.
extension APIClient {
    /// Returns the value of a key, or nil if the key does not exist.
    func value(ofKey key: String) async throws(UserError) -> [UInt8]? {
        try await send(.GET, key: key, query: "?raw")?.body
    }

    /// Returns the keys that start with `prefix`, in byte order.
    func keys(withPrefix prefix: String) async throws(UserError) -> [String] {
        guard let reply = try await send(.GET, key: prefix, query: "?keys") else { return [] }
        guard let keys = try document(reply).arrayValue else { throw unexpected(reply, "is not a list of keys") }
        return keys.compactMap(\.stringValue)
    }

    func put(key: String, value: [UInt8]) async throws(UserError) { _ = try await send(.PUT, key: key, body: value) }

    /// Deletes a key, or with `isPrefix` all keys that start with it.
    func delete(key: String, isPrefix: Bool) async throws(UserError) {
        _ = try await send(.DELETE, key: key, query: isPrefix ? "?recurse" : "")
    }

    /// Returns the successful response, or nil if a read found no key.
    private func send(
        _ method: HTTPMethod, key: String, query: String = "", body: [UInt8]? = nil
    ) async throws(UserError) -> HTTPReply? {
        let segments = key.split(separator: "/", omittingEmptySubsequences: false)
        let path = "/v1/kv/" + segments.map { PercentEncoding.part(String($0)) }.joined(separator: "/") + query
        let reply: HTTPReply = try await call { client throws(RegdnsError) in
            let (reply, link) = try await client.servers.send(method, path, json: body)
            // Throwing for 429 makes `call` wait and retry.
            return reply.status == 429 ? try link.accepted(reply) : reply
        }
        // A 404 with a body comes from a server without this route.
        if method == .GET, reply.status == 404, reply.body.isEmpty { return nil }
        if reply.status == 301, reply.headers.first(name: "Location")?.hasPrefix("/") == true {
            throw UserError(
                what: key, why: "has an empty, '.' or '..' segment", remedy: "use a key such as app/db/host")
        }
        return try accepted(reply)
    }
}
