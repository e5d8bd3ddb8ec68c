import Basics
import JSON
import RegistryStore

/// How the HTTP API presents health. Unlike the stored form, it has times in RFC 3339.
extension JSONWriter {
    mutating func member(_ name: String, _ health: InstanceHealth) {
        self.name(name)
        object { json in
            json.member("state", health.state.rawValue)
            json.member("reason", health.reason)
            json.name("checks")
            json.beginArray()
            for result in health.results { json.write(result) }
            json.endArray()
            json.since(health.since)
            if !health.node.isEmpty, !health.results.isEmpty { json.member("node", health.node) }
            if let home = health.home { json.member("home", home) }
            if let reason = health.moveReason { json.member("move_reason", reason) }
            guard let drain = health.drain else { return }
            json.name("drain")
            json.object { json in
                json.member("reason", drain.reason)
                json.since(drain.since)
                if let host = drain.host { json.member("host", host) }
            }
        }
    }

    mutating func write(_ record: DrainRecord, cacheSeconds: Int64? = nil) {
        object { json in
            switch record.target {
            case .instance(let id): json.member("instance", id)
            case .host(let host): json.member("host", host.text)
            }
            json.member("reason", record.drain.reason)
            json.since(record.drain.since)
            if let cacheSeconds { json.member("cache_seconds", cacheSeconds) }
        }
    }

    private mutating func write(_ result: CheckResult) {
        object { json in
            json.member("id", result.id)
            json.member("type", result.type)
            json.member("state", result.state.rawValue)
            json.member("output", result.output)
            json.since(result.since)
            if result.isPending { json.member("pending", json: .bool(true)) }
        }
    }

    /// Appends the `since` field, unless the time is unknown.
    private mutating func since(_ unixMilliseconds: Int64) {
        if unixMilliseconds > 0 { member("since", CivilTime(unixMilliseconds: unixMilliseconds).rfc3339) }
    }
}
