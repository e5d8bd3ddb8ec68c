import Basics
import JSON
import NIOHTTP1
import RegistryStore

/// Publishes services through etcd's v2 API: `PATH/SERVICE/ID` is set to `ADDRESS:PORT` or to a SkyDNS record.
package struct EtcdTarget: RegistryTarget {
    private let server: TargetServer
    private let path: String
    private let isForSkyDNS: Bool

    /// - Parameter path: The key prefix. Leading and trailing slashes are ignored.
    package init(_ server: TargetServer, path: String) {
        self.server = server
        self.path = path
        isForSkyDNS = false
    }

    /// Writes SkyDNS records, which resolve as `ID.SERVICE.DOMAIN`.
    package init(_ server: TargetServer, skyDNSDomain domain: String) {
        self.server = server
        path = (["skydns"] + domain.split(separator: ".").reversed().map(String.init)).joined(separator: "/")
        isForSkyDNS = true
    }

    package func checkConnection() async throws(TargetError) { _ = try await server.send(.GET, "/version") }

    package func register(_ service: PublishedService) async throws(TargetError) -> Int? {
        let record = JSONValue.object([("host", .string(service.address)), ("port", .number("\(service.port)"))])
        let value = isForSkyDNS ? String(decoding: record.serialized(), as: UTF8.self) : service.endpoint
        var fields = [(name: "value", value: value)]
        if let lease = service.lease { fields.append(("ttl", "\(lease)")) }
        _ = try await server.send(.PUT, requestPath(service.key), .form(fields))
        return nil
    }

    package func refresh(_ service: PublishedService) async throws(TargetError) {
        if service.lease != nil { _ = try await register(service) }
    }

    package func deregister(
        _ key: PublishedService.Key, on node: PublishedService.Node?
    ) async throws(TargetError) {
        _ = try await server.send(.DELETE, requestPath(key), accepting: [404])
    }

    package func registered() async throws(TargetError) -> [PublishedService.Key] {
        let target = "/v2/keys\(TargetServer.path([path]))?recursive=true"
        var unvisited = [try await server.getJSON(target, accepting: [404])?.member("node")].compactMap { $0 }
        var keys: [PublishedService.Key] = []
        while let node = unvisited.popLast() {
            unvisited += node.member("nodes")?.arrayValue ?? []
            guard node.member("dir")?.boolValue != true, let key = node.member("key")?.stringValue else { continue }
            if let serviceKey = PublishedService.Key(key, below: path) { keys.append(serviceKey) }
        }
        return keys
    }

    private func requestPath(_ key: PublishedService.Key) -> String {
        "/v2/keys" + TargetServer.path([path, key.service, key.id])
    }
}

extension PublishedService {
    /// `ADDRESS:PORT`.
    var endpoint: String { HostPort.text(address, port) }
}

extension PublishedService.Key {
    /// Parses a key of the form `FOLDER/SERVICE/ID`. Returns nil for any other key.
    init?(_ path: String, below folder: String) {
        let (parts, start) = (path.split(separator: "/"), folder.split(separator: "/"))
        guard parts.count > start.count + 1, parts.starts(with: start), let id = parts.last else { return nil }
        self.init(service: parts[start.count..<parts.count - 1].joined(separator: "/"), id: String(id))
    }
}
