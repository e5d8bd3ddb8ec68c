import JSON

/// Interprets stored values as services. Usable from any thread.
package struct ValueReader: Sendable {
    let layout: KeyLayout
    let maxTagCount: Int

    /// Interprets raw bytes for a key. Never fails: anything that is not a service becomes an opaque value.
    func draft(_ bytes: [UInt8], key: [UInt8], in namespace: Namespace) -> StoreCore.Draft {
        guard namespace.kind == .registrations, layout.mayHoldService(key) else { return Self.opaque(bytes) }
        var registration: Registration
        if let plain = SimpleValueParser.read(bytes) {
            registration = plain
        } else {
            let value: SkyDNSValue
            do throws(JSONError) {
                value = try SkyDNSValue(bytes)
            } catch {
                return Self.opaque(bytes, because: error.description)
            }
            if value.aliasOf != nil { return Self.opaque(bytes) }
            registration = value.registration
        }
        if let instance = registration.instance,
            instance.tags.count > maxTagCount || !layout.isServiceKey(key, in: namespace)
        {
            registration.instance = nil
        }
        guard
            registration.instance != nil || layout.hasOwnerName(key)
                || layout.longLabels(ofKey: key, in: namespace) != nil
        else {
            return Self.opaque(bytes, because: "the key is not a valid domain name")
        }
        guard registration.instance != nil || registration.host != .none || !registration.text.isEmpty else {
            return Self.opaque(bytes, because: "the value has neither a host nor a text field")
        }
        return StoreCore.Draft(content: .service(registration), storedValue: bytes)
    }

    /// Returns the service under which a raw value would be listed, or nil if it is not an instance.
    package func service(of bytes: [UInt8], key: [UInt8], in namespace: Namespace) -> String? {
        guard case .service(let registration) = draft(bytes, key: key, in: namespace).content else { return nil }
        return registration.instance?.service ?? layout.identity(ofKey: key, in: namespace)?.service
    }

    private static func opaque(_ bytes: [UInt8], because reason: String? = nil) -> StoreCore.Draft {
        StoreCore.Draft(content: .opaque, storedValue: bytes, skipReason: reason)
    }

    /// Returns the derived identity of an entry whose value claims no ID, assuming that the ID is uncontested. In that
    /// case it equals the result of `StoreCore.identity`.
    func identity(of content: Content, key: [UInt8], in namespace: Namespace) -> InstanceIdentity? {
        guard case .service(let registration) = content, registration.claimedID == nil else { return nil }
        if let instance = registration.instance {
            return InstanceIdentity(service: instance.service, id: KeyID.short(key), tags: instance.tags)
        }
        return layout.identity(ofKey: key, in: namespace).map {
            InstanceIdentity(service: $0.service, id: KeyID.short(key), tags: $0.tags)
        }
    }
}

/// The large values of a write, parsed before the store's lock is taken, because parsing a megabyte takes milliseconds.
struct LongValues: Sendable {
    /// The size in bytes from which a value is parsed in advance.
    static let minBytes = 4_096

    private var drafts: [[UInt8]: [(namespace: Namespace, bytes: [UInt8], draft: StoreCore.Draft)]] = [:]

    init() {}

    init(_ values: some Sequence<WrittenBytes>, _ reader: ValueReader) {
        for value in values where value.bytes.count >= Self.minBytes {
            let draft = reader.draft(value.bytes, key: value.key, in: value.namespace)
            drafts[value.key, default: []].append((value.namespace, value.bytes, draft))
        }
    }

    func draft(of bytes: [UInt8], key: [UInt8], in namespace: Namespace) -> StoreCore.Draft? {
        guard !drafts.isEmpty, bytes.count >= Self.minBytes else { return nil }
        return drafts[key]?.first { $0.namespace == namespace && $0.bytes == bytes }?.draft
    }
}

/// A raw value to be written, with its namespace and key.
struct WrittenBytes {
    let namespace: Namespace
    let key: [UInt8]
    let bytes: [UInt8]
}

extension PutValue {
    /// The raw bytes, or nil if the value is a registration.
    var bytes: [UInt8]? {
        if case .bytes(let bytes) = self { return bytes }
        return nil
    }
}

extension [Intent] {
    /// Whether any intent writes a large value. Uses a span to avoid copying the intents.
    var haveLongValue: Bool {
        let intents = span
        return intents.indices.contains { intents[$0].valueBytes >= LongValues.minBytes }
    }
}

extension Intent {
    /// The size of the raw value that the intent writes, or 0.
    fileprivate var valueBytes: Int {
        switch self {
        case .put(_, _, .bytes(let bytes)?, _, _): bytes.count
        case .put, .amend, .expire, .renew, .reassert, .delete, .deleteRange, .require: 0
        }
    }

    /// The raw value that the intent writes, if any.
    var written: WrittenBytes? {
        guard case .put(let namespace, let key, let value?, _, _) = self else { return nil }
        return value.bytes.map { WrittenBytes(namespace: namespace, key: key, bytes: $0) }
    }
}

extension Step {
    /// The raw values that the step could write, on either branch.
    var written: [WrittenBytes] {
        switch self {
        case .intent(let intent): intent.written.map { [$0] } ?? []
        case .range: []
        case .branch(_, let then, let otherwise): (then + otherwise).flatMap(\.written)
        }
    }
}
