import JSON

/// How members appear in the agent and operator endpoints.
extension ConsulAgent {
    /// Consul's default gossip port, which a node without gossip reports.
    private static let defaultGossipPort = 8301

    /// The network coordinate of an agent that has measured nothing. regdns does not compute coordinates.
    static let coordinate = JSONValue.object([
        ("Vec", .array(Array(repeating: .number("0"), count: 8))), ("Error", .number("1.5")),
        ("Adjustment", .number("0")), ("Height", .number("0.00001")),
    ])

    /// Returns a member's entry in `/v1/agent/members`. The protocol versions are those of Consul's gossip.
    ///
    /// - Parameter isWAN: Whether to name it as in the pool of all datacenters' servers.
    func rendered(_ member: ConsulMember, hasACLs: Bool, isWAN: Bool = false) -> JSONValue {
        let tags: KeyValuePairs = [
            "acls": hasACLs ? "1" : "0", "build": "\(Self.consulVersion):\(Self.revision)", "dc": datacenter,
            "id": member.id, "port": "\(member.serverPort)", "raft_vsn": "3", "role": "consul", "segment": "",
            "vsn": "2", "vsn_max": "3", "vsn_min": "2",
        ]
        return .object([
            ("Name", .string(isWAN ? "\(member.name).\(datacenter)" : member.name)),
            ("Addr", .string(member.gossip?.address ?? member.address)),
            ("Port", .number("\(Self.gossipPort(of: member))")), ("Tags", .strings(tags)),
            ("Status", .number("\(member.status.rawValue)")), ("ProtocolMin", .number("1")),
            ("ProtocolMax", .number("5")), ("ProtocolCur", .number("2")), ("DelegateMin", .number("2")),
            ("DelegateMax", .number("5")), ("DelegateCur", .number("4")),
        ])
    }

    static func gossipPort(of member: ConsulMember) -> Int { member.gossip?.port ?? defaultGossipPort }

    /// The body of `/v1/operator/raft/configuration`. Every member is a server.
    var raftConfiguration: JSONValue {
        let leader = members.leader.name
        let servers = members.servers.map { member in
            JSONValue.object([
                ("ID", .string(member.id)), ("Node", .string(member.name)), ("Address", .string(member.serverAddress)),
                ("Leader", .bool(member.name == leader)), ("ProtocolVersion", .string("3")), ("Voter", .bool(true)),
            ])
        }
        return .object([("Servers", .array(servers)), ("Index", .number("0"))])
    }
}

extension JSONValue {
    /// An object whose values are all strings.
    static func strings(_ pairs: KeyValuePairs<String, String>) -> JSONValue {
        .object(pairs.map { ($0.key, .string($0.value)) })
    }
}
