extension StoreCore {
    /// What a put makes of its value, before anything is changed.
    struct Draft {
        var content: Content
        var storedValue: [UInt8]?
        /// Value and meaning are those of the entry before.
        var isSame = false
        /// Why the DNS and the HTTP dialects cannot use a value that lies where they look.
        var skipReason: String?
        /// The entry that has to go because its id is registered at another key now.
        var displaced: Entry?
        /// Nobody else has the id that it names, once that entry is gone.
        var isIDFree = false
    }

    /// The value bytes of an entry: as an etcd door put them, or rendered.
    static func value(of entry: Entry) -> [UInt8] {
        if let stored = entry.storedValue { return stored }
        return entry.registration.map { SkyDNSMessage.encode($0) } ?? []
    }

    /// Checks a value and finds out what it means under this key.
    func draft(
        _ value: PutValue, key: [UInt8], over previous: Entry?, in index: NamespaceIndex
    ) throws(RegistryError) -> Draft {
        switch value {
        case .bytes(let bytes):
            try Validation.bound("value_bytes", bytes.count, limits.maxValueBytes)
            if let previous, Self.value(of: previous) == bytes { return Self.same(previous) }
            return draft(bytes, key: key, in: index.namespace)
        case .registration(let registration):
            try Validation.check(registration, limits: limits)
            var registration = registration
            registration.host = registration.host.canonical
            // One that has lost its id takes it back.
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

    static func same(_ entry: Entry) -> Draft {
        Draft(content: entry.content, storedValue: entry.storedValue, isSame: true)
    }

    /// The entry of another key that a registration of this id replaces. An id that was derived from an etcd key is not
    /// given up: it would delete what another client wrote.
    private func holder(ofID id: String, besides key: [UInt8], in index: NamespaceIndex) throws(RegistryError) -> Entry?
    {
        guard let holder = index.find(id: id), holder.key != key else { return nil }
        guard holder.derivedIdentity == nil else {
            throw .invalid(field: "id", value: String(id.prefix(64)), expected: "an ID that is not used by an etcd key")
        }
        return holder
    }

    /// What bytes mean under a key. Never fails: what is no service is opaque.
    func draft(_ bytes: [UInt8], key: [UInt8], in namespace: Namespace) -> Draft {
        longValues.draft(of: bytes, key: key, in: namespace) ?? reader.draft(bytes, key: key, in: namespace)
    }

    var reader: ValueReader { ValueReader(layout: layout, tagsMax: limits.maxTags) }
}

extension StoreCore.Draft {
    /// Lets a new registration share what its neighbour in the index says as well: a thousand instances of a service
    /// then hold one copy of its name, the tags, the status.
    ///
    /// - Parameter neighbour: an entry that may be of the same service.
    mutating func shareTexts(in index: NamespaceIndex, beside neighbour: Entry? = nil) {
        guard case .service(let registration) = content, let instance = registration.instance else { return }
        let near = neighbour?.instance
        if let near, near.record.common.hasSameBytes(as: instance.record.common) { return shareTexts(with: near) }
        shareTexts(with: index.listedNeighbour(ofService: instance.service)?.instance)
    }

    mutating func shareTexts(with neighbour: InstanceAttributes?) {
        guard case .service(var registration) = content, let neighbour,
            let shared = registration.instance?.sharing(with: neighbour)
        else { return }
        registration.instance = shared
        content = .service(registration)
    }
}

extension InstanceAttributes {
    /// Equality by bytes; `==` takes canonically equivalent Unicode as equal.
    func hasSameBytes(as other: InstanceAttributes) -> Bool {
        record === other.record
            || (record.common.hasSameBytes(as: other.record.common) && ByteOrder.same(id, other.id)
                && ByteOrder.same(endpoint, other.endpoint) && metadata == other.metadata && extra == other.extra)
    }

    /// Whether service, id and tags are the same by bytes.
    package func hasSameNames(as other: InstanceAttributes) -> Bool {
        ByteOrder.same(id, other.id) && ByteOrder.same(service, other.service) && tags.hasSameBytes(as: other.tags)
    }
}

extension Registration {
    /// Equality by bytes; `==` takes canonically equivalent Unicode as equal.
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
