extension StoreCore {
    /// The interpreted value of a put, computed before the store is modified.
    struct Draft {
        var content: Content
        var storedValue: [UInt8]?
        /// Whether the value and its interpretation equal those of the previous entry.
        var isSame = false
        /// Why the DNS server and the HTTP APIs cannot use this value, although its key is a service key.
        var skipReason: String?
        /// An entry to delete because its ID is now being registered under another key.
        var displaced: Entry?
        /// Whether the value's ID is known to be free once `displaced` is deleted.
        var isIDFree = false
    }

    /// Returns an entry's value: the bytes written through an etcd API, or else the encoded registration.
    static func value(of entry: Entry) -> [UInt8] {
        if let stored = entry.storedValue { return stored }
        return entry.registration.map { SkyDNSMessage.encode($0) } ?? []
    }

    /// Validates a value and interprets it for the given key.
    func draft(
        _ value: PutValue, key: [UInt8], over previous: Entry?, in index: NamespaceIndex
    ) throws(RegistryError) -> Draft {
        switch value {
        case .bytes(let bytes):
            try Validation.checkLimit("value_bytes", bytes.count, limits.maxValueBytes)
            if let previous, Self.value(of: previous) == bytes { return Self.same(previous) }
            return draft(bytes, key: key, in: index.namespace)
        case .registration(let registration):
            try Validation.check(registration, limits: limits)
            var registration = registration
            registration.host = registration.host.canonical
            registration.overlay = nil
            // An entry that has lost its ID is not treated as unchanged, so that this put reclaims the ID.
            if let previous, previous.storedValue == nil, previous.derivedIdentity == nil,
                previous.registration?.hasSameBytes(as: registration) == true
            {
                return Self.same(previous)
            }
            var draft = Draft(content: .service(registration), storedValue: nil)
            draft.displaced = try holder(ofID: registration.instance?.id ?? "", besides: key, in: index)
            draft.isIDFree = true
            return draft
        }
    }

    /// Returns the draft for a put that leaves the entry's value unchanged.
    static func same(_ entry: Entry) -> Draft {
        Draft(content: entry.content, storedValue: entry.storedValue, isSame: true)
    }

    /// Returns the entry under another key that a registration with this ID replaces. Throws if the ID was derived from
    /// an etcd key, because replacing that entry would delete another client's data.
    private func holder(ofID id: String, besides key: [UInt8], in index: NamespaceIndex) throws(RegistryError) -> Entry?
    {
        guard let holder = index.find(id: id), holder.key != key else { return nil }
        guard holder.derivedIdentity == nil else {
            throw .invalid(field: "id", value: String(id.prefix(64)), expected: "an ID that is not used by an etcd key")
        }
        return holder
    }

    /// Interprets raw bytes for a key. Never fails: anything that is not a service becomes an opaque value.
    func draft(_ bytes: [UInt8], key: [UInt8], in namespace: Namespace) -> Draft {
        longValues.draft(of: bytes, key: key, in: namespace) ?? reader.draft(bytes, key: key, in: namespace)
    }

    var reader: ValueReader { ValueReader(layout: layout, maxTagCount: limits.maxTags) }
}

extension StoreCore.Draft {
    /// Shares equal attributes with a neighbouring entry, so that all instances of a service hold one copy of its name,
    /// tags and status.
    ///
    /// - Parameter neighbor: An entry that may belong to the same service.
    mutating func shareStrings(in index: NamespaceIndex, beside neighbor: Entry? = nil) {
        guard case .service(let registration) = content, let instance = registration.instance else { return }
        let near = neighbor?.instance
        if let near, near.record.common.hasSameBytes(as: instance.record.common) { return shareStrings(with: near) }
        shareStrings(with: index.listedNeighbor(ofService: instance.service)?.instance)
    }

    mutating func shareStrings(with neighbor: InstanceAttributes?) {
        guard case .service(var registration) = content, let neighbor,
            let shared = registration.instance?.sharing(with: neighbor)
        else { return }
        registration.instance = shared
        content = .service(registration)
    }
}

extension InstanceAttributes {
    /// Compares byte by byte. `==` would treat canonically equivalent Unicode as equal.
    func hasSameBytes(as other: InstanceAttributes) -> Bool {
        record === other.record
            || (record.common.hasSameBytes(as: other.record.common) && ByteOrder.same(id, other.id)
                && ByteOrder.same(endpoint, other.endpoint) && metadata == other.metadata
                && storedExtra == other.storedExtra)
    }

    /// Returns whether the service, ID and tags are bytewise equal.
    package func hasSameNames(as other: InstanceAttributes) -> Bool {
        ByteOrder.same(id, other.id) && ByteOrder.same(service, other.service) && tags.hasSameBytes(as: other.tags)
    }
}

extension Registration {
    /// Compares byte by byte. `==` would treat canonically equivalent Unicode as equal.
    package func hasSameBytes(as other: Registration?) -> Bool {
        guard let other else { return false }
        let instancesAgree: Bool
        switch (instance, other.instance) {
        case (nil, nil): instancesAgree = true
        case (let a?, let b?): instancesAgree = a.hasSameBytes(as: b)
        default: instancesAgree = false
        }
        return instancesAgree && self == other && ByteOrder.same(text, other.text)
            && ByteOrder.same(group, other.group) && host.hasSameBytes(as: other.host)
    }
}

extension ServiceHost {
    fileprivate func hasSameBytes(as other: ServiceHost) -> Bool {
        if case .name(let a) = self, case .name(let b) = other { return ByteOrder.same(a, b) }
        return self == other
    }
}

extension [String] {
    func hasSameBytes(as other: [String]) -> Bool {
        count == other.count && zip(self, other).allSatisfy { ByteOrder.same($0, $1) }
    }
}
