/// Validates the size and format of local writes. All APIs rely on these checks.
enum Validation {
    static func check(
        namespace: Namespace, key: [UInt8], limits: RegistryLimits
    ) throws(RegistryError) {
        guard !key.isEmpty else { throw .invalid(field: "key", value: "", expected: "at least one byte") }
        try checkLimit("key_bytes", key.count, limits.maxKeyBytes)
        try namespace.checkName(maxBytes: limits.maxNamespaceBytes)
    }

    static func check(_ registration: Registration, limits: RegistryLimits) throws(RegistryError) {
        guard let instance = registration.instance else {
            throw .invalid(field: "service", value: "", expected: "the attributes of an instance")
        }
        guard !instance.service.isEmpty else { throw .invalid(field: "service", value: "", expected: "a name") }
        guard !instance.id.isEmpty else { throw .invalid(field: "id", value: "", expected: "an id") }
        guard !KeyID.isLong(instance.id) else {
            throw .invalid(
                field: "id", value: String(instance.id.prefix(64)), expected: "an ID that is not reserved for etcd keys"
            )
        }
        if let extra = instance.extra, StoredHealth.isPresent(in: extra) {
            throw .invalid(field: "extra", value: "_regdns", expected: "a field name that is not reserved")
        }
        try checkNoZero("service", instance.service)
        try checkLimit("tags", instance.tags.count, limits.maxTags)
        try checkSize(of: registration, limits: limits)
    }

    /// Limits what the owner wrote separately from health, so that the outcome does not depend on the current health.
    private static func checkSize(of registration: Registration, limits: RegistryLimits) throws(RegistryError) {
        let excess = registration.textBytes - limits.maxRegistrationBytes
        guard excess > 0 else { return }
        let written = registration.withHealth(InstanceHealth(checks: registration.instance?.health?.checks ?? []))
        try checkLimit("registration_bytes", written.textBytes, limits.maxRegistrationBytes)
        try checkLimit("health_bytes", excess, limits.maxHealthBytes)
    }

    static func check(lease request: LeaseRequest, limits: RegistryLimits) throws(RegistryError) {
        switch request {
        case .own(let milliseconds), .suspended(let milliseconds):
            try check(leaseMilliseconds: milliseconds, limits: limits)
        case .permanent, .shared, .keep: break
        }
    }

    static func check(leaseMilliseconds: Int64, limits: RegistryLimits) throws(RegistryError) {
        guard leaseMilliseconds >= 0 else {
            throw .invalid(field: "lease", value: "\(leaseMilliseconds)", expected: "0 milliseconds or more")
        }
        try checkLimit("lease_milliseconds", Int(leaseMilliseconds), Int(limits.maxLeaseMilliseconds))
    }

    /// Index keys use a zero byte as a separator, so names must not contain one.
    private static func checkNoZero(_ field: String, _ text: String) throws(RegistryError) {
        guard !text.utf8.contains(0) else {
            throw .invalid(field: field, value: "\\0", expected: "a name without NUL bytes")
        }
    }

    static func checkLimit(_ limit: String, _ value: Int, _ maximum: Int) throws(RegistryError) {
        if value > maximum { throw .limitExceeded(limit: limit, value: value, bound: maximum) }
    }
}

extension Registration {
    /// The total size of all its strings, in bytes.
    var textBytes: Int {
        plainTextBytes + (instance?.textBytes ?? 0)
    }

    /// The size of its strings in bytes, excluding the instance attributes.
    var plainTextBytes: Int {
        let count = text.utf8.count + group.utf8.count
        if case .name(let name) = host { return count + name.utf8.count }
        return count
    }
}

extension Entry {
    /// The estimated bytes for the object, its registration and its index slots.
    package static let fixedCost = 600

    /// The estimated memory use of the entry and its index slots, in bytes. Used for limits; not exact.
    package var cost: Int {
        var count = Self.fixedCost + key.count
        if let instance { count += instance.textBytes }
        guard let rare else { return count }
        if let plain = rare.registration { count += plain.registration.plainTextBytes }
        return count + (rare.storedValue?.count ?? 0)
    }

    /// Returns an upper bound on the `cost` of an entry with this value. A registration's strings are no longer than
    /// its JSON.
    static func cost(of value: PutValue, key: [UInt8]) -> Int {
        switch value {
        case .bytes(let bytes): fixedCost + key.count + 2 * bytes.count
        case .registration(let registration): fixedCost + key.count + registration.textBytes
        }
    }
}
