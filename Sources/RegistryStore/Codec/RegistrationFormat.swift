/// The lossless binary encodings of a registration.
///
/// Other versions of regdns read both formats, so neither may change. Adding a field requires a new format.
package enum RegistrationFormat: Sendable {
    /// Version 1 of the persisted row format.
    case row
    /// Version 1 of the replication frame format.
    case frame

    fileprivate enum Part {
        // The fields of a SkyDNS value. `texts` are the TXT text and the group.
        case flags, host, numbers, texts
        // Present only if the registration has instance attributes. `names` are the service and the ID, `state` is the
        // status and the endpoint, and `documents` are `metadata` and `extra`.
        case names, tags, state, origin, documents
    }

    /// The order of the parts. The flags precede the parts that they describe.
    fileprivate var order: [Part] { self == .row ? Self.rowOrder : Self.frameOrder }

    private static let rowOrder: [Part] = [
        .host, .numbers, .flags, .texts, .names, .state, .origin, .tags, .documents,
    ]
    private static let frameOrder: [Part] = [
        .flags, .host, .numbers, .texts, .names, .tags, .state, .documents, .origin,
    ]
}

private struct Flags: OptionSet {
    let rawValue: UInt8

    static let mail = Flags(rawValue: 1)
    static let instance = Flags(rawValue: 2)
    // Used only in frames. Rows have a presence byte before each of the two documents instead.
    static let metadata = Flags(rawValue: 4)
    static let extra = Flags(rawValue: 8)

    init(rawValue: UInt8) { self.rawValue = rawValue }

    init(_ registration: Registration, _ form: RegistrationFormat) {
        self = registration.mail ? .mail : []
        if registration.instance != nil { insert(.instance) }
        guard form == .frame else { return }
        if registration.instance?.metadata != nil { insert(.metadata) }
        if registration.instance?.storedExtra != nil { insert(.extra) }
    }
}

extension ByteWriter {
    package mutating func registration(_ registration: Registration, as form: RegistrationFormat) {
        for part in form.order {
            switch part {
            case .flags: byte(Flags(registration, form).rawValue)
            case .host: host(registration.host, form)
            case .numbers:
                signed(registration.port)
                signed(registration.priority)
                signed(registration.weight)
                signed(registration.targetStrip)
                varint(UInt64(registration.ttl))
            case .texts:
                text(registration.text)
                text(registration.group)
            case .names, .tags, .state, .origin, .documents:
                if let instance = registration.instance { self.part(part, of: instance, form) }
            }
        }
    }

    private mutating func part(
        _ part: RegistrationFormat.Part, of instance: InstanceAttributes, _ form: RegistrationFormat
    ) {
        switch part {
        case .names:
            text(instance.service)
            text(instance.id)
        case .tags:
            varint(instance.tags.count)
            for tag in instance.tags { text(tag) }
        case .state:
            text(instance.status)
            text(instance.endpointType)
            text(instance.endpoint)
        case .origin: text(instance.origin)
        case .documents:
            document(instance.metadata, form)
            document(instance.storedExtra, form)
        case .flags, .host, .numbers, .texts: break
        }
    }

    private mutating func document(_ document: [UInt8]?, _ form: RegistrationFormat) {
        if form == .row { byte(document == nil ? 0 : 1) }
        if let document { string(document) }
    }

    /// Writes a kind byte (0 for none, 1 for IPv4, 2 for IPv6, 3 for a name), followed by the host.
    private mutating func host(_ host: ServiceHost, _ form: RegistrationFormat) {
        switch (host, form) {
        case (.none, _): byte(0)
        case (.ipv4(let address), .row):
            byte(1)
            varint(UInt64(address))
        case (.ipv4(let address), .frame):
            byte(1)
            for shift in stride(from: 24, through: 0, by: -8) { byte(UInt8(truncatingIfNeeded: address >> shift)) }
        case (.ipv6(let high, let low), .row):
            byte(2)
            varint(high)
            varint(low)
        case (.ipv6(let high, let low), .frame):
            byte(2)
            fixed64(high)
            fixed64(low)
        case (.name(let name), _):
            byte(3)
            text(name)
        }
    }
}

extension ByteReader {
    /// - Parameter neighbor: An instance whose common attributes are shared with the result if they are equal.
    package mutating func registration(
        as form: RegistrationFormat, beside neighbor: InstanceAttributes? = nil
    ) throws(ByteError) -> Registration {
        var registration = Registration(host: .none)
        var flags: Flags = []
        var (service, id, status, endpointType, endpoint, origin) = ("", "", "", "", "", "")
        var tags: [String] = []
        var metadata: [UInt8]?
        var extra: [UInt8]?
        for part in form.order {
            switch part {
            case .flags: flags = try registrationFlags(form)
            case .host: registration.host = try host(form)
            case .numbers:
                registration.port = try signed()
                registration.priority = try signed()
                registration.weight = try signed()
                registration.targetStrip = try signed()
                registration.ttl = UInt32(try int(.registration, max: Int64(UInt32.max)))
            case .texts:
                registration.text = try text()
                registration.group = try text()
            case _ where !flags.contains(.instance): continue
            case .names: (service, id) = (try text(), try text())
            case .tags: for _ in 0..<(try count()) { tags.append(try text()) }
            case .state: (status, endpointType, endpoint) = (try text(), try text(), try text())
            case .origin: origin = try text()
            case .documents:
                metadata = try document(isPresent: flags.contains(.metadata), form)
                extra = try document(isPresent: flags.contains(.extra), form)
            }
        }
        registration.mail = flags.contains(.mail)
        guard flags.contains(.instance) else { return registration }
        registration.instance = InstanceAttributes(
            service: service, id: id, tags: tags, status: status, endpointType: endpointType, endpoint: endpoint,
            metadata: metadata, storedExtra: extra, origin: origin, beside: neighbor)
        return registration
    }

    /// A fast path that decodes a registration differing from `neighbor` only in ID and address, as most differ from
    /// their predecessor.
    ///
    /// Returns nil for any other registration. The reader's position is then unspecified, and it must be discarded.
    ///
    /// - Parameter neighbor: The attributes of an instance that has an address and no other strings.
    mutating func idAndAddress(
        matching neighbor: CommonAttributes, as form: RegistrationFormat
    ) throws(ByteError) -> (id: String, address: PackedAddress)? {
        var (host, port, id) = (ServiceHost.none, 0, "")
        var address: PackedAddress?
        var matches = true
        for part in form.order where matches {
            switch part {
            case .flags: matches = try byte() == Flags.instance.rawValue
            case .host: host = try self.host(form)
            case .numbers:
                port = try signed()
                // Priority, weight, target strip and TTL.
                matches = try hasZeros(4)
            case .texts: matches = try hasZeros(2)
            case .names:
                matches = try has(neighbor.service)
                id = try text()
            case .tags:
                matches = try count() == neighbor.tags.count
                for tag in neighbor.tags where matches { matches = try has(tag) }
            case .state:
                matches = try has(neighbor.status)
                if matches { matches = try has(neighbor.endpointType) }
                if matches { address = PackedAddress(try text()) }
            case .origin: matches = try has(neighbor.origin)
            case .documents: matches = form == .row ? try hasZeros(2) : true
            }
        }
        guard matches, isAtEnd, let address, address != .absent, address == PackedAddress(host, port: port) else {
            return nil
        }
        return id.isEmpty || KeyID.isLong(id) ? nil : (id, address)
    }

    private mutating func hasZeros(_ count: Int) throws(ByteError) -> Bool {
        for _ in 0..<count { guard try byte() == 0 else { return false } }
        return true
    }

    private mutating func registrationFlags(_ form: RegistrationFormat) throws(ByteError) -> Flags {
        let flags = Flags(rawValue: try byte())
        let known: Flags =
            form == .frame && flags.contains(.instance) ? [.mail, .instance, .metadata, .extra] : [.mail, .instance]
        guard flags.isSubset(of: known) else { throw malformed(.registration) }
        return flags
    }

    private mutating func document(isPresent: Bool, _ form: RegistrationFormat) throws(ByteError) -> [UInt8]? {
        guard form == .row else { return isPresent ? try string() : nil }
        switch try byte() {
        case 0: return nil
        case 1: return try string()
        default: throw malformed(.registration)
        }
    }

    private mutating func host(_ form: RegistrationFormat) throws(ByteError) -> ServiceHost {
        switch (try byte(), form) {
        case (0, _): return .none
        case (1, .row): return .ipv4(UInt32(try int(.registration, max: Int64(UInt32.max))))
        case (1, .frame): return .ipv4(try raw(4).reduce(0) { $0 << 8 | UInt32($1) })
        case (2, .row): return .ipv6(try varint(), try varint())
        case (2, .frame): return .ipv6(try fixed64(), try fixed64())
        case (3, _): return .name(try text())
        default: throw malformed(.registration)
        }
    }
}
