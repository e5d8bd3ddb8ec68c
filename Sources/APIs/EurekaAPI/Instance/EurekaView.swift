import APISupport
import HTTPServer
import JSON
import RegistryStore

/// An entry as Eureka clients see it, whichever API wrote it.
struct EurekaView: Sendable {
    let entry: Entry
    let service: String
    /// The store's ID without the application prefix. It is unique within the application.
    let instanceID: String
    private let registration: Registration

    /// Returns nil if `entry` is not an instance.
    init?(_ entry: Entry) {
        guard let registration = entry.registration, let identity = entry.identity else { return nil }
        self.entry = entry
        self.registration = registration
        service = identity.service
        instanceID = Self.instanceID(identity)
    }

    private static func instanceID(_ identity: InstanceIdentity) -> String {
        let prefix = "\(identity.service):"
        guard identity.id.utf8.starts(with: prefix.utf8), identity.id.utf8.count > prefix.utf8.count else {
            return identity.id
        }
        return String(decoding: identity.id.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
    }

    private func status(in dialect: Dialect) -> String {
        dialect == .netflix ? EurekaInstance.normalized(status: entry.status) : entry.status
    }

    /// Whether the instance has a VIP address. It may have a comma-separated list, and the default is its service name.
    func has(vip: String, isSecure: Bool, in dialect: Dialect) -> Bool {
        let fields = registration.instance.map(InstanceFields.init(of:)) ?? InstanceFields()
        let declared = isSecure ? secureVIP(fields) : fields.text(.vipAddress)
        let addresses = declared.isEmpty && !isSecure ? service : declared
        return addresses.split(separator: ",").contains { address in
            dialect == .netflix ? address.uppercased() == vip.uppercased() : address.isExactly(vip)
        }
    }

    private func secureVIP(_ fields: InstanceFields) -> String {
        let declared = fields.text(.secureVipAddress)
        return declared.isEmpty && registration.instance?.isFromEurekaClient != true && isSecure ? service : declared
    }

    private var isSecure: Bool { registration.instance?.endpointType == "https" }

    // MARK: Fields

    /// Returns the instance's fields in Eureka's JSON form.
    ///
    /// - Parameters:
    ///   - lease: The current lease; nil if there is none.
    ///   - action: The `actionType` in a delta; nil uses that of the last change.
    func jsonFields(_ lease: LeaseInfo?, action: String? = nil, in dialect: Dialect) -> [(String, JSONValue)] {
        let fields = registration.instance.map(InstanceFields.init(of:)) ?? InstanceFields()
        let host = host
        let status = status(in: dialect)
        let registered = entry.registeredAt
        let dirty = dialect == .netflix ? fields.number(.lastDirty) ?? registered : registered
        let override = dialect == .netflix ? fields.text(.overriddenStatus) : ""
        var output: [(String, JSONValue)] = []
        func add(_ name: InstanceFields.Name, _ otherwise: JSONValue? = nil) {
            if let value = fields[name] ?? otherwise { output.append((name.rawValue, value)) }
        }
        func add(_ name: String, _ text: String) { output.append((name, .string(text))) }

        add(.instanceID, .string(instanceID))
        add(.hostName, .string(host))
        add("app", dialect.displayName(app: service))
        add(.ipAddress, .string(host))
        // Amalgam8 omits an empty status.
        if !status.isEmpty { add("status", status) }
        add("overriddenstatus", override.isEmpty ? "UNKNOWN" : override)
        add(.port, Port(number: registration.port, isEnabled: registration.port != 0 && !isSecure).json)
        add(.securePort, Port(number: registration.port, isEnabled: registration.port != 0 && isSecure).json)
        add(.countryID, .number("1"))
        add(.dataCenter, Self.defaultDataCenter)
        output.append(("leaseInfo", leaseInfo(lease, fields, in: dialect)))
        output.append(("metadata", metadata(in: dialect)))
        add(.homePageUrl)
        add(.statusPageUrl)
        add(.healthCheckUrl, HealthCheckURL.of(registration).map(JSONValue.string))
        add(.secureHealthCheckUrl)
        add(.vipAddress, .string(service))
        let secureVIP = secureVIP(fields)
        if !secureVIP.isEmpty { add("secureVipAddress", secureVIP) }
        add(.isCoordinator, .string("false"))
        add("lastUpdatedTimestamp", "\(registered)")
        add("lastDirtyTimestamp", "\(dirty)")
        let last = dialect == .netflix ? fields.text(.actionType) : ""
        add("actionType", action ?? (last.isEmpty ? "ADDED" : last))
        add(.asgName)
        add(.appGroupName, .string("UNKNOWN"))
        add(.sid)
        return output
    }

    /// The host that clients connect to: the one in DNS responses, or the raw endpoint if it could not be parsed.
    private var host: String {
        let text = registration.host.text
        return text.isEmpty ? registration.instance?.endpoint ?? "" : text
    }

    private static let defaultDataCenter = JSONValue.object([
        (InstanceFields.className, .string("com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo")),
        ("name", .string("MyOwn")),
    ])

    /// Returns `leaseInfo`. Timestamps are seconds for Amalgam8 and milliseconds for Netflix. Without a lease, the
    /// duration is 0.
    private func leaseInfo(_ lease: LeaseInfo?, _ fields: InstanceFields, in dialect: Dialect) -> JSONValue {
        let localSeconds = lease.map { LeasePolicy.displaySeconds($0.lengthMilliseconds) } ?? 0
        let length = fields.number(.leaseDuration) ?? localSeconds
        let registered = entry.registeredAt
        let renewed = lease?.renewedAt ?? registered
        let unit: Int64 = dialect == .netflix ? 1 : 1000
        var output: [(String, JSONValue)] = [
            ("durationInSecs", .number("\(length)")),
            ("registrationTimestamp", .number("\(registered / unit)")),
            ("lastRenewalTimestamp", .number("\(renewed / unit)")),
        ]
        if dialect == .netflix {
            output.insert(("renewalIntervalInSecs", fields[.renewalInterval] ?? .number("30")), at: 0)
            output.append(("evictionTimestamp", .number("0")))
            output.append(("serviceUpTimestamp", .number("\(status(in: dialect) == "UP" ? registered : 0)")))
        }
        return .object(output)
    }

    /// Returns the metadata. Amalgam8 clients get it as registered. Netflix clients accept only a map of strings, and
    /// try to load the class that `@class` names.
    private func metadata(in dialect: Dialect) -> JSONValue {
        let stored = registration.instance?.metadata.flatMap { try? JSONValue.parse($0) }
        if dialect == .amalgam8 { return stored ?? .object([]) }
        var output: [(String, JSONValue)] = []
        if case .object(let all)? = stored { output = all.filter { $0.0 != InstanceFields.className } }
        if output.isEmpty {
            return .object([(InstanceFields.className, .string("java.util.Collections$EmptyMap"))])
        }
        return .object(output.map { ($0.0, .string(InstanceXML.text(of: $0.1))) })
    }
}
