extension Namespace.Kind {
    /// How the external stores, scopes, backups and the memory limit treat one kind of data.
    package struct Rules: Sendable {
        /// What a scoped token needs in order to write an entry.
        package enum Scope: Sendable {
            /// The rights to the instance or the key.
            case keys
            /// The rights to the keys in the directory.
            case directory
            /// The service that the key names.
            case service
            /// The service of the drained instance.
            case drain
            /// What the API that owns the entry decides. Without one, the write is denied.
            case api
            /// It cannot. The text names the action in the denial.
            case denied(String)
        }

        /// Where a backup has the entries.
        package enum Backup: Hashable, Sendable {
            /// One line each, before the instances and keys. A restore writes the lower ranks first.
            case records(rank: Int)
            /// With the instances and keys.
            case content
            /// In the header, where earlier releases ignore them. They reject a line that they do not know.
            case header
            case omitted
        }

        /// Which limits apply to the entries.
        package enum Memory: Sendable {
            /// The limit for clients, and the tenant's share of it.
            case tenant
            /// They record health or carry out a delete, and may use the reserve.
            case bookkeeping
            /// The limit for clients, but no share.
            case server
            /// They must fit in a full store, so they may exceed the reserve a little.
            case urgent
        }

        /// The `<kind>` in etcd's `<prefix><tenant>/<kind>/<key>`, or nil if etcd does not store the kind.
        ///
        /// A new kind must be below `settings`, where earlier releases ignore unknown keys. They would serve any other
        /// to the clients of the default namespace.
        package let etcdPath: String?
        /// The `<kind>` in Redis's `regdns:<tenant>:<kind>:<key>`, or nil if Redis has no such keys for the kind.
        package let redisName: String?
        package let scope: Scope
        package let backup: Backup
        package let memory: Memory

        fileprivate init(etcd: String?, redis: String?, _ scope: Scope, _ backup: Backup, _ memory: Memory) {
            etcdPath = etcd
            redisName = redis
            self.scope = scope
            self.backup = backup
            self.memory = memory
        }
    }

    /// The table of all kinds. Every build has every row, and the stored names never change.
    package var rules: Rules {
        switch self {
        case .registrations: Rules(etcd: "keys", redis: nil, .keys, .content, .tenant)
        case .directories: Rules(etcd: "directories", redis: nil, .directory, .content, .bookkeeping)
        case .definitions: Rules(etcd: "definitions", redis: nil, .service, .records(rank: 0), .tenant)
        case .consul: Rules(etcd: "consul", redis: nil, .api, .records(rank: 1), .tenant)
        case .settings: Rules(etcd: "settings", redis: nil, .api, .omitted, .server)
        case .leaseAliases: Rules(etcd: nil, redis: nil, .api, .omitted, .tenant)
        case .health: Rules(etcd: "settings/health", redis: "health", .drain, .records(rank: 2), .bookkeeping)
        case .policies: Rules(etcd: "settings/policies", redis: "policies", .service, .records(rank: 3), .tenant)
        case .records:
            Rules(
                etcd: "settings/records", redis: "records", .denied("writing a dynamic DNS record"), .records(rank: 4),
                .tenant)
        case .updateLog: Rules(etcd: "settings/updates", redis: "updates", .api, .omitted, .bookkeeping)
        case .revocations:
            Rules(etcd: "settings/revocations", redis: "revocations", .denied("revoking a token"), .header, .urgent)
        }
    }

    /// The kinds whose entries are lines of a backup before the instances and keys, in that order.
    package static let backupRecords: [Namespace.Kind] = allCases.compactMap { kind in
        if case .records(let rank) = kind.rules.backup { (rank: rank, kind: kind) } else { nil }
    }.sorted { $0.rank < $1.rank }.map(\.kind)
}

extension Namespace {
    /// The limits that apply to the entries. A kind from a later version counts as a tenant's.
    var memoryRule: Kind.Rules.Memory { kind?.rules.memory ?? .tenant }
}
