import Basics
import JSON

/// Records that a service lost its last instance without anyone removing it.
///
/// It is a permanent entry in `Namespace.Kind.health`, which releases up to 0.3.0 replicate and otherwise ignore. It
/// does not count toward the memory limits, because `DownServiceMonitor` limits the number of records.
package struct DownService: Hashable, Sendable {
    package enum Cause: String, Sendable {
        case expired
        /// A check failed for so long that the instance was deregistered.
        case check
        /// The program of `regdns run` failed.
        case crashed
        /// The external store lost its data, or evicted the instance.
        case lost
    }

    /// The write of an instance that has expired.
    package struct ExpiredWrite: Hashable, Sendable {
        let key: [UInt8]
        let hlc: UInt64

        package init?(_ entry: Entry) {
            guard entry.key.count <= DownService.maxTextBytes else { return nil }
            key = entry.key
            hlc = entry.version.hlc
        }

        fileprivate init?(in json: JSONValue) {
            guard let hlc = UInt64(json.text("hlc")), let key = Base64Text.decode(json.text("key").utf8) else {
                return nil
            }
            self.key = key
            self.hlc = hlc
        }

        fileprivate var fields: [(String, JSONValue)] {
            [("key", .string(Base64Text.encode(key))), ("hlc", .string("\(hlc)"))]
        }
    }

    package static let keyPrefix: [UInt8] = Array("down/".utf8)
    package static let retentionMilliseconds: Int64 = 24 * 3_600_000
    /// Longer texts are truncated, and a service with a longer name is not recorded.
    private static let maxTextBytes: Int = 255

    /// The tenant's registrations namespace.
    package let namespace: Namespace
    package let service: String
    package let cause: Cause
    /// When the last instance was removed, in Unix milliseconds.
    package let since: Int64
    package let instanceID: String
    package let endpoint: String
    /// The `InstanceAttributes.origin` of that instance, or the name of its source.
    package let origin: String
    /// The failing check or the exit status. May be empty.
    package let detail: String
    /// See `Entry.isOutOfService`. False in the records of 0.4.0.
    package let wasOutOfService: Bool
    /// Lets a peer find out that the instance had been deleted. See `Registry.missesDelete`.
    package var expiredWrite: ExpiredWrite?

    /// Returns nil if the entry is not an instance.
    ///
    /// - Parameter detail: Nil for the reason of the instance's health.
    package init?(losing entry: Entry, cause: Cause, detail: String? = nil, at time: Int64) {
        guard let service = entry.indexedService, let id = entry.indexedID, service.utf8.count <= Self.maxTextBytes
        else { return nil }
        namespace = entry.namespace
        self.service = service
        self.cause = cause
        since = time
        instanceID = Self.truncated(id)
        endpoint = Self.truncated(entry.endpointText)
        let api: String? = entry.storedValue == nil ? entry.instance?.origin : nil
        origin = Self.truncated(entry.sourceOrigin?.source ?? api ?? SkyDNSMessage.etcdOrigin)
        self.detail = Self.truncated(detail ?? entry.health?.reason ?? "")
        wasOutOfService = entry.isOutOfService
    }

    /// Returns nil if the entry is not a valid record.
    package init?(_ entry: Entry) {
        guard entry.isDownRecord, let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }),
            let since = json.member("since")?.int64Value
        else { return nil }
        namespace = entry.namespace.with(.registrations)
        service = json.text("service")
        cause = Cause(rawValue: json.text("cause")) ?? .expired
        self.since = since
        instanceID = json.text("id")
        endpoint = json.text("endpoint")
        origin = json.text("origin")
        detail = json.text("detail")
        wasOutOfService = json.member("out_of_service")?.boolValue == true
        expiredWrite = ExpiredWrite(in: json)
    }

    private static func truncated(_ text: String) -> String {
        text.utf8.count <= maxTextBytes ? text : String(decoding: text.utf8.prefix(maxTextBytes), as: UTF8.self)
    }

    package static func key(of service: String) -> [UInt8] { keyPrefix + ScopeRecord.segment(for: Array(service.utf8)) }

    /// The write that stores the record.
    package var put: Intent {
        let fields: [(String, JSONValue)] = [
            ("service", .string(service)), ("cause", .string(cause.rawValue)), ("since", .integer(Int(since))),
            ("id", .string(instanceID)), ("endpoint", .string(endpoint)), ("origin", .string(origin)),
            ("detail", .string(detail)),
        ]
        let mark: [(String, JSONValue)] = wasOutOfService ? [("out_of_service", .bool(true))] : []
        let value = JSONValue.object(fields + mark + (expiredWrite?.fields ?? []))
        return .put(
            namespace: namespace.with(.health), key: Self.key(of: service), value: .bytes(value.serialized().compacted),
            lease: .permanent)
    }

    /// What happened, such as `its last instance, web-1, crashed (exit status 2)`.
    package var reason: String {
        let event: String =
            switch cause {
            case .expired: "stopped renewing its lease"
            case .check: "was removed by a failing check"
            case .crashed: "crashed"
            case .lost: "was lost by the external store"
            }
        return "its last instance, \(instanceID), \(event)" + (detail.isEmpty ? "" : " (\(detail))")
    }
}

extension Entry {
    /// Whether the instance has been taken out of service on purpose: by a drain, by maintenance or by its status.
    package var isOutOfService: Bool { health?.state == .maintenance || status == "OUT_OF_SERVICE" }

    /// Whether the entry holds a `DownService`.
    package var isDownRecord: Bool {
        !isService && ByteOrder.starts(key, with: DownService.keyPrefix) && namespace.kind == .health
    }
}

/// These reads skip the record of a service that has returned, which is removed a little later.
extension Registry {
    /// Returns a tenant's services that are down, sorted by name.
    package func downServices(in tenant: Namespace) -> [DownService] {
        downRecords(in: tenant).compactMap(currentDownService).sorted { ByteOrder.compare($0.service, $1.service) < 0 }
    }

    package func downService(_ service: String, in tenant: Namespace) -> DownService? {
        entry(namespace: tenant.with(.health), key: DownService.key(of: service)).flatMap(currentDownService)
    }

    /// Returns all of a tenant's records, including outdated ones.
    package func downRecords(in tenant: Namespace) -> [Entry] {
        let keys = KeyRange(prefix: DownService.keyPrefix)
        return range(namespace: tenant.with(.health), lower: keys.lower, upper: keys.upper).entries
    }

    /// The registrations namespaces of the tenants that may have a service, including one that is down.
    package func serviceNamespaces() -> [Namespace] {
        Set(namespaces().filter { $0.kind == .registrations || $0.kind == .health }.map { $0.with(.registrations) })
            .sorted()
    }

    /// Returns whether a client had deleted a record's instance before a node that was cut off expired it.
    package func missesDelete(_ record: DownService) -> Bool {
        guard let write = record.expiredWrite, let removal = removalVersion(of: EntryKey(record.namespace, write.key))
        else { return false }
        return removal.kind == .delete && removal.hlc > write.hlc && removal.milliseconds < record.since
    }

    private func currentDownService(_ entry: Entry) -> DownService? {
        guard let record = DownService(entry),
            record.since > clock.unixMilliseconds() - DownService.retentionMilliseconds,
            !hasInstance(namespace: record.namespace, service: record.service)
        else { return nil }
        return record
    }
}
