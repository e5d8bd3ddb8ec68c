import APISupport
import JSON
import RegistryStore
import Settings

/// Amounts of what a namespace can run out of. The server reports what is free and what each request of a dry run
/// needs, and the client adds up the needs.
struct ApplyRoom: Sendable {
    enum Resource: String, CaseIterable, Sendable {
        case instances, policies, bytes
    }

    var amounts: [Resource: Int] = [:]

    var json: JSONValue {
        .object(
            Resource.allCases.compactMap { resource in amounts[resource].map { (resource.rawValue, .integer($0)) } })
    }

    static func + (a: ApplyRoom, b: ApplyRoom) -> ApplyRoom {
        ApplyRoom(amounts: a.amounts.merging(b.amounts, uniquingKeysWith: +))
    }

    /// Returns what is free of the resources that this has, apart from those without a limit.
    func free(in tenant: Namespace, of registry: Registry) -> ApplyRoom {
        var free = ApplyRoom()
        for resource in amounts.keys {
            free.amounts[resource] =
                switch resource {
                case .instances: registry.instanceRoom(in: tenant)
                case .policies: RoutingPolicy.room(in: tenant, registry)
                case .bytes: registry.memoryRoom(in: tenant)
                }
        }
        return free
    }

    /// Returns an error unless these needs fit.
    ///
    /// - Parameter prunes: Whether the run also deletes entries.
    func shortage(in free: ApplyRoom, prunes: Bool) -> UserError? {
        for resource in Resource.allCases {
            guard let needed = amounts[resource], let room = free.amounts[resource], needed > room else { continue }
            let remedy: String = resource == .bytes ? "raise --memory-limit" : "raise --namespace-capacity"
            let alternative: String = ", or apply the removals without the additions first, since pruning comes last"
            return UserError(
                .refused, what: "apply",
                why: "needs room for \(needed) more \(resource.rawValue), but the namespace has room for \(room)",
                remedy: remedy + (prunes ? alternative : ""))
        }
        return nil
    }
}

extension ApplyRoom {
    init(_ json: JSONValue?) {
        for resource in Resource.allCases {
            amounts[resource] = json?.member(resource.rawValue)?.int64Value.map { Int(clamping: $0) }
        }
    }
}
