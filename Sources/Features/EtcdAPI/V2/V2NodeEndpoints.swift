import Basics
import HTTPServer
import JSON
import RegistryStore

/// Serves `/v2/machines`, `/v2/members`, `/v2/stats` and `/v2/auth`, presenting this node as a single-member cluster.
///
/// Peers are not listed, because a client that switched to one would send indices that are meaningless there. All
/// changes are rejected: gossip manages membership, and users come from the configuration.
struct V2NodeEndpoints: Sendable {
    let keyspace: Keyspace
    let urls: ClientURLs
    private let start: Moment
    private let memberID: String

    init(keyspace: Keyspace, urls: ClientURLs) {
        self.keyspace = keyspace
        self.urls = urls
        start = keyspace.clock.now
        memberID = String(Keyspace.identifier(of: "member " + keyspace.registry.node), radix: 16)
    }

    /// Returns the response for a clean path, or nil if it is not one of these routes.
    func respond(_ path: String, method: String, arrival: EtcdAddress?, counts: EtcdCounters) -> EtcdResponse? {
        switch path {
        case "/v2/machines":
            guard method == "GET" || method == "HEAD" else { return .methodNotAllowed("GET,HEAD") }
            let machines = urls.reachable(from: arrival).joined(separator: ", ")
            return EtcdResponse(status: 200, contentType: .text, body: Array(machines.utf8))
        case "/v2/members", "/v2/members/": return members(method, "", arrival)
        case let path where path.hasPrefix("/v2/members/"):
            return members(method, String(path.dropFirst("/v2/members/".count)), arrival)
        case "/v2/stats/self": return stats(method, selfStats(counts))
        case "/v2/stats/store": return stats(method, storeStats())
        case "/v2/stats/leader": return stats(method, "{\"leader\":\"\(memberID)\",\"followers\":{}}")
        case "/v2/auth/enable":
            return auth(method, changes: ["PUT", "DELETE"], "{\"enabled\":false}\n")
        case "/v2/auth/users", "/v2/auth/users/": return auth(method, changes: [], "{\"users\":null}\n")
        case "/v2/auth/roles", "/v2/auth/roles/":
            return auth(method, changes: [], "{\"roles\":[\(Self.rootRole)]}\n")
        case "/v2/auth/roles/root" where method == "GET": return json(200, Array("\(Self.rootRole)\n".utf8))
        case let path where path.hasPrefix("/v2/auth/users/"):
            return authItem(method, "User", String(path.dropFirst("/v2/auth/users/".count)))
        case let path where path.hasPrefix("/v2/auth/roles/"):
            return authItem(method, "Role", String(path.dropFirst("/v2/auth/roles/".count)))
        default: return nil
        }
    }

    // MARK: Members

    private func members(_ method: String, _ name: String, _ arrival: EtcdAddress?) -> EtcdResponse {
        guard ["GET", "POST", "DELETE", "PUT"].contains(method) else {
            return .methodNotAllowed("GET,POST,DELETE,PUT")
        }
        guard method == "GET" else {
            return json(
                403, Self.message("regdns: the etcd API cannot change cluster membership; use --join"))
        }
        let member = JSONWriter.etcdObject { json in
            json.member("id", memberID)
            json.member("name", keyspace.registry.node)
            json.member("peerURLs", [])
            json.member("clientURLs", urls.reachable(from: arrival))
        }
        switch name {
        case "": return json(200, Array("{\"members\":[".utf8) + member + Array("]}\n".utf8))
        case "leader": return json(200, member + [0x0A])
        default: return json(404, Self.message("Not found"))
        }
    }

    // MARK: Statistics

    private func stats(_ method: String, _ text: @autoclosure () -> String) -> EtcdResponse {
        guard method == "GET" else { return .methodNotAllowed("GET") }
        return EtcdResponse(status: 200, contentType: .json, body: Array(text().utf8))
    }

    private func selfStats(_ counts: EtcdCounters) -> String {
        var name = JSONWriter(controlEscapes: .numeric)
        name.string(keyspace.registry.node)
        let started = CivilTime(unixMilliseconds: start.unix).rfc3339
        let uptime = keyspace.clock.monotonicMilliseconds() &- start.monotonic
        let leader =
            "{\"leader\":\"\(memberID)\",\"uptime\":\"\(Self.goDuration(uptime))\",\"startTime\":\"\(started)\"}"
        return "{\"name\":\(String(decoding: name.bytes, as: UTF8.self)),\"id\":\"\(memberID)\","
            + "\"state\":\"StateLeader\",\"startTime\":\"\(started)\",\"leaderInfo\":\(leader),"
            + "\"recvAppendRequestCnt\":0,\"sendAppendRequestCnt\":0}"
    }

    private func storeStats() -> String {
        let operations: [(String, KeyspaceEvent.Action)] = [
            ("gets", .get), ("sets", .set), ("delete", .delete), ("update", .update), ("create", .create),
            ("compareAndSwap", .compareAndSwap), ("compareAndDelete", .compareAndDelete),
        ]
        var fields = operations.map { name, action in
            let outcomes = keyspace.statistics[action]
            return "\"\(name)Success\":\(outcomes.succeeded),\"\(name)Fail\":\(outcomes.failed)"
        }
        let history = keyspace.history.counts
        fields += ["\"expireCount\":\(history.expirations)", "\"watchers\":\(history.watches)"]
        return "{" + fields.joined(separator: ",") + "}"
    }

    /// Formats a duration as Go does, for example `1h2m3.5s`.
    static func goDuration(_ milliseconds: Int64) -> String {
        let (seconds, rest) = max(0, milliseconds).quotientAndRemainder(dividingBy: 1000)
        let (minutes, hours) = (seconds / 60 % 60, seconds / 3600)
        var fraction = ""
        if rest > 0 {
            // Adding 1000 and dropping the leading 1 pads the milliseconds to three digits.
            let digits = String(rest + 1000).dropFirst()
            fraction = "." + String(digits.reversed().drop { $0 == "0" }.reversed())
        }
        let end = "\(seconds % 60)\(fraction)s"
        return hours > 0 ? "\(hours)h\(minutes)m\(end)" : minutes > 0 ? "\(minutes)m\(end)" : end
    }

    // MARK: Users

    /// The built-in root role.
    private static let rootRole =
        "{\"role\":\"root\",\"permissions\":{\"kv\":{\"read\":[\"/*\"],\"write\":[\"/*\"]}}}"

    /// Responds to `GET` with `text`. The methods in `changes` would modify users or roles and are rejected.
    private func auth(_ method: String, changes: [String], _ text: String) -> EtcdResponse {
        if changes.contains(method) { return .authRefused(keyspace) }
        guard method == "GET" else { return .methodNotAllowed((["GET"] + changes).joined(separator: ",")) }
        return json(200, Array(text.utf8))
    }

    private func authItem(_ method: String, _ kind: String, _ name: String) -> EtcdResponse {
        switch method {
        case "GET": json(404, Self.message("auth: \(kind) \(name) does not exist."))
        case "PUT", "DELETE": .authRefused(keyspace)
        default: .methodNotAllowed("GET,PUT,DELETE")
        }
    }

    private func json(_ status: Int, _ body: [UInt8]) -> EtcdResponse {
        EtcdResponse(
            status: status, contentType: .json, fields: [(.etcdClusterID, keyspace.clusterIDText)], body: body)
    }

    private static func message(_ text: String) -> [UInt8] {
        JSONWriter.etcdObject { $0.member("message", text) }
    }
}

extension EtcdResponse {
    /// The response to an attempt to change users or roles, which come from the configuration.
    fileprivate static func authRefused(_ keyspace: Keyspace) -> EtcdResponse {
        let error = V2Error(.unauthorized, cause: "regdns: users are configured with --users-file", index: 0)
        return EtcdResponse(
            status: 403, contentType: .json, fields: [(.etcdClusterID, keyspace.clusterIDText)], body: error.json)
    }
}
