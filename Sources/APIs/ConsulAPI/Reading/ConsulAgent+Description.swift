import JSON

extension ConsulAgent {
    /// Consul's server RPC port. Nothing listens there; clients only check that a leader is reported.
    private static let serverPort = 8300
    private static let gossipPort = 8301

    private var host: String { address.contains(":") ? "[\(address)]" : address }
    var serverAddress: String { "\(host):\(Self.serverPort)" }

    /// This node's entry in `/v1/agent/members`. Status 1 means alive.
    var member: JSONValue {
        .object([
            ("Name", .string(node)), ("Addr", .string(address)), ("Port", .number("\(Self.gossipPort)")),
            ("Tags", tags), ("Status", .number("1")),
        ])
    }

    private var tags: JSONValue {
        .object([
            ("dc", .string(datacenter)), ("role", .string("consul")),
            ("build", .string("\(Self.consulVersion):\(Self.revision)")),
        ])
    }

    /// The body of `/v1/agent/self`.
    var described: JSONValue {
        .object([
            (
                "Config",
                .object([
                    ("Datacenter", .string(datacenter)), ("PrimaryDatacenter", .string(datacenter)),
                    ("NodeName", .string(node)), ("NodeID", NodeRecord(name: node, address: address).shownID),
                    ("Server", .bool(true)),
                    ("Version", .string(Self.consulVersion)), ("Revision", .string(Self.revision)),
                    ("RegdnsVersion", .string(version)),
                ])
            ),
            ("Member", member), ("Meta", .object([])),
        ])
    }
}
