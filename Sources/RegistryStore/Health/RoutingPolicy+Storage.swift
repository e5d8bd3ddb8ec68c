package import JSON

/// A policy is stored as JSON in `Namespace.Kind.policies`, with one entry for each part that it uses.
extension RoutingPolicy {
    /// A group of options. Releases up to 0.3.0 ignore a whole entry that has an option that they do not know, so they
    /// see, change and delete only the `basic` part.
    ///
    /// The raw value ends the key. A plus sign in a service's name is escaped.
    package enum Part: String, CaseIterable, Sendable {
        case basic = ""
        case locality = "+locality"
        case sites = "+sites"
        /// Holds `managedBy`, and counts only beside another part. Release 0.4.0 ignores it, and so leaves it behind.
        case manager = "+manager"

        package init(key: [UInt8]) {
            self = Self.allCases.last { key.reversed().starts(with: $0.rawValue.utf8.reversed()) } ?? .basic
        }
    }

    /// Reads one part. Returns nil if the entry is not a valid policy.
    package init?(_ entry: Entry) {
        guard entry.namespace.kind == .policies, let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) })
        else { return nil }
        self.init(stored: json)
    }

    /// Reads the `storedJSON` of one part.
    package init?(stored json: JSONValue) {
        guard let name = json.member("managed_by")?.stringValue else {
            try? self.init(json)
            return
        }
        self.init()
        managedBy = name
    }

    /// The value of a policy that is one part.
    package var storedJSON: JSONValue { managedBy.map { ["managed_by": .string($0)] } ?? json }

    /// Returns the policy with the options of one part taken from another.
    package func replacing(_ part: Part, from other: RoutingPolicy) -> RoutingPolicy {
        var policy: RoutingPolicy = part == .basic ? other : self
        let local: RoutingPolicy = part == .locality ? other : self
        policy.prefersLocal = local.prefersLocal
        policy.minLocalPercent = local.minLocalPercent
        policy.failoverSites = (part == .sites ? other : self).failoverSites
        policy.managedBy = (part == .manager ? other : self).managedBy
        return policy
    }

    /// Returns the value to store for a part, or nil if it needs no entry.
    package func storedValue(of part: Part) -> [UInt8]? {
        let options: RoutingPolicy = RoutingPolicy().replacing(part, from: self)
        let isNeeded: Bool = options != RoutingPolicy() || part == .basic && json == [:]
        return isNeeded ? options.storedJSON.serialized() : nil
    }

    /// Combines the entries of each service, in the order of their first entries. Invalid ones are skipped.
    package static func list(_ entries: [Entry]) -> [(service: String, policy: RoutingPolicy)] {
        var list: [(service: String, policy: RoutingPolicy)] = []
        var positions: [ArraySlice<UInt8>: Int] = [:]
        let isManager: (Entry) -> Bool = { Part(key: $0.key) == .manager }
        for entry in entries.filter({ !isManager($0) }) + entries.filter(isManager) {
            guard let options = RoutingPolicy(entry) else { continue }
            let position: Int = positions[encodedService(ofKey: entry.key)] ?? list.count
            if position == list.count {
                guard !isManager(entry) else { continue }
                list.append((service(ofKey: entry.key), RoutingPolicy()))
            }
            positions[encodedService(ofKey: entry.key)] = position
            list[position].policy = list[position].policy.replacing(Part(key: entry.key), from: options)
        }
        return list
    }

    /// Returns the key of a part of a service's policy. Like DNS names, it ignores case.
    package static func key(of service: String, part: Part = .basic) -> [UInt8] {
        KeyLayout.definitionKey(of: service.lowercased()) + part.rawValue.utf8
    }

    /// Returns the lowercased name of the service that a policy's key belongs to.
    package static func service(ofKey key: [UInt8]) -> String { KeyLayout.decode(encodedService(ofKey: key)) }

    /// Returns what the keys of all parts have in common.
    package static func encodedService(ofKey key: [UInt8]) -> ArraySlice<UInt8> {
        key.dropLast(Part(key: key).rawValue.utf8.count)
    }
}

extension Registry {
    /// Returns the entries that hold a service's policy.
    package func policyEntries(of service: String, in tenant: Namespace) -> [Entry] {
        RoutingPolicy.Part.allCases.compactMap {
            entry(namespace: tenant.with(.policies), key: RoutingPolicy.key(of: service, part: $0))
        }
    }

    package func policy(of service: String, in tenant: Namespace) -> RoutingPolicy? {
        RoutingPolicy.list(policyEntries(of: service, in: tenant)).first?.policy
    }
}
