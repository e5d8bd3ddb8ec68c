import APISupport
import HTTPServer
import JSON
import RegistryStore

/// An entry as Eureka clients see it, whichever API wrote it.
struct EurekaView: Sendable {
    let entry: Entry
    let service: String

    /// Returns nil if `entry` is not an instance.
    init?(_ entry: Entry) {
        guard let service: String = entry.indexedService else { return nil }
        self.entry = entry
        self.service = service
    }

    /// The store's ID without the application prefix. It is unique within the application.
    var instanceID: String {
        let id: String = entry.derivedIdentity?.id ?? entry.instance?.id ?? ""
        let rest: Substring.UTF8View = id.utf8.dropFirst(service.utf8.count)
        guard rest.count > 1, rest.first == UInt8(ascii: ":"), id.utf8.starts(with: service.utf8) else { return id }
        return String(decoding: rest.dropFirst(), as: UTF8.self)
    }

    /// The instance's VIP addresses. The stored field is a comma-separated list, and the default is the service name.
    func vips(isSecure: Bool) -> [String] {
        let fields: StoredFields = StoredFields(of: entry.instance)
        let declared: String = isSecure ? secureVIP(fields) : fields.text(.vipAddress)
        let list: String = declared.isEmpty && !isSecure ? service : declared
        guard list.utf8.contains(UInt8(ascii: ",")) else { return list.isEmpty ? [] : [list] }
        return list.split(separator: ",").map(String.init)
    }

    func has(vip: String, isSecure: Bool, in dialect: Dialect) -> Bool {
        vips(isSecure: isSecure).contains { address in
            address.isExactly(vip) || dialect == .netflix && address.uppercased() == vip.uppercased()
        }
    }

    private func secureVIP(_ fields: StoredFields) -> String {
        let declared: String = fields.text(.secureVipAddress)
        return declared.isEmpty && !fields.isFromEurekaClient && isSecure ? service : declared
    }

    /// Whether the port serves HTTPS. Spring Cloud Consul marks that with `secure=true`, in the metadata or as a tag.
    private var isSecure: Bool {
        guard let instance = entry.instance else { return false }
        if instance.endpointType == "https" { return true }
        guard instance.origin == "consul" || instance.origin.utf8.starts(with: "consul@".utf8) else { return false }
        let marked: String? = metadata?.fields.member("secure")?.stringValue
        return marked.map { $0.lowercased() == "true" } ?? instance.tags.contains("secure=true")
    }

    /// The metadata, with an explicit locality as the `zone` that Spring's clients read.
    private var metadata: JSONSlice? {
        let stored: JSONSlice? = entry.instance?.metadata.flatMap { JSONSlice($0) }
        guard let zone = entry.instance?.explicitLocality?.zone, !zone.isEmpty, stored?.isObject != false else {
            return stored
        }
        let others: [(String, JSONValue)] = (stored?.value.objectValue ?? []).filter {
            $0.0 != "zone" && $0.0 != InstanceAttributes.localityKey
        }
        return JSONSlice(JSONValue.object(others + [("zone", .string(zone))]).serialized())
    }

    // MARK: Fields

    /// Writes the instance's fields.
    ///
    /// - Parameters:
    ///   - lease: The current lease; nil if there is none.
    ///   - action: The `actionType` in a delta; nil uses that of the last change.
    func write(_ lease: LeaseInfo?, action: String? = nil, in dialect: Dialect, into writer: inout DocumentWriter) {
        let fields: StoredFields = StoredFields(of: entry.instance)
        let isNetflix: Bool = dialect == .netflix
        let status: String = isNetflix ? EurekaInstance.normalized(status: entry.status) : entry.status
        let registered: Int64 = entry.registeredAt
        /// Copies a field, and returns false if it is not stored.
        @discardableResult
        func copy(_ name: InstanceFields.Name) -> Bool {
            guard let value: JSONSlice = fields[name] else { return false }
            writer.member(name.rawValue, value)
            return true
        }
        func add(_ name: InstanceFields.Name, otherwise text: @autoclosure () -> String?) {
            if !copy(name), let text: String = text() { writer.member(name.rawValue, text) }
        }
        func add(port name: InstanceFields.Name, secure: Bool) {
            guard !copy(name), let number: Int = entry.registration?.port else { return }
            writer.member(name.rawValue, Port(number: number, isEnabled: number != 0 && isSecure == secure))
        }

        add(.instanceID, otherwise: instanceID)
        add(.hostName, otherwise: host)
        writer.member("app", dialect.displayName(app: service))
        add(.ipAddress, otherwise: host)
        // Amalgam8 omits an empty status.
        if !status.isEmpty { writer.member("status", status) }
        let override: String = isNetflix ? fields.text(.overriddenStatus) : ""
        writer.member("overriddenstatus", override.isEmpty ? "UNKNOWN" : override)
        add(port: .port, secure: false)
        add(port: .securePort, secure: true)
        if !copy(.countryID) { writer.member("countryId", 1) }
        if isNetflix || !copy(.dataCenter) { DataCenter.write(forJavaClients: fields[.dataCenter], into: &writer) }
        write(lease, fields, isUp: status == "UP", in: dialect, into: &writer)
        writeMetadata(in: dialect, into: &writer)
        copy(.homePageUrl)
        copy(.statusPageUrl)
        add(.healthCheckUrl, otherwise: entry.registration.flatMap(HealthCheckURL.of))
        copy(.secureHealthCheckUrl)
        add(.vipAddress, otherwise: service)
        let secureVIP: String = secureVIP(fields)
        if !secureVIP.isEmpty { writer.member("secureVipAddress", secureVIP) }
        add(.isCoordinator, otherwise: "false")
        writer.member("lastUpdatedTimestamp", String(registered))
        writer.member("lastDirtyTimestamp", String(isNetflix ? fields.number(.lastDirty) ?? registered : registered))
        let last: String = isNetflix ? fields.text(.actionType) : ""
        writer.member("actionType", action ?? (last.isEmpty ? "ADDED" : last))
        copy(.asgName)
        add(.appGroupName, otherwise: "UNKNOWN")
        copy(.sid)
    }

    /// The host that clients connect to: the one in DNS responses, or the raw endpoint if it could not be parsed.
    private var host: String {
        let text: String = entry.host?.text ?? ""
        return text.isEmpty ? entry.instance?.endpoint ?? "" : text
    }

    /// Writes `leaseInfo`. Timestamps are seconds for Amalgam8 and milliseconds for Netflix. Without a lease, the
    /// duration is 0.
    private func write(
        _ lease: LeaseInfo?, _ fields: StoredFields, isUp: Bool, in dialect: Dialect, into writer: inout DocumentWriter
    ) {
        let localSeconds: Int64 = lease.map { LeasePolicy.displaySeconds($0.lengthMilliseconds) } ?? 0
        let registered: Int64 = entry.registeredAt
        let unit: Int64 = dialect == .netflix ? 1 : 1000
        writer.beginObject("leaseInfo")
        if dialect == .netflix {
            let name: String = InstanceFields.Name.renewalInterval.rawValue
            if let stored = fields[.renewalInterval] { writer.member(name, stored) } else { writer.member(name, 30) }
        }
        writer.member("durationInSecs", fields.number(.leaseDuration) ?? localSeconds)
        writer.member("registrationTimestamp", registered / unit)
        writer.member("lastRenewalTimestamp", (lease?.renewedAt ?? registered) / unit)
        if dialect == .netflix {
            writer.member("evictionTimestamp", 0)
            writer.member("serviceUpTimestamp", isUp ? registered : 0)
        }
        writer.end("leaseInfo")
    }

    /// Amalgam8 clients get the metadata as registered. Netflix clients accept only a map of strings, and try to load
    /// the class that `@class` names.
    private func writeMetadata(in dialect: Dialect, into writer: inout DocumentWriter) {
        if dialect == .netflix {
            let fields: JSONSlice.Fields = metadata?.fields ?? JSONSlice.Fields()
            writer.member("metadata", strings: fields, emptyClass: "java.util.Collections$EmptyMap")
        } else if let metadata {
            writer.member("metadata", metadata)
        } else {
            writer.emptyObject("metadata")
        }
    }
}
