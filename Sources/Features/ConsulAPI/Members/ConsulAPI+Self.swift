import JSON
import RegistryStore

/// `/v1/agent/self`. It has the fields that clients read, and omits those that describe Consul's internals.
extension ConsulAPI {
    func describeAgent(in tenant: Namespace) -> JSONValue {
        let local = agent.members.local
        let config = JSONValue.object([
            ("Datacenter", .string(agent.datacenter)), ("PrimaryDatacenter", .string(agent.datacenter)),
            ("NodeName", .string(local.name)), ("NodeID", .string(local.id)),
            ("Revision", .string(ConsulAgent.revision)), ("Server", .bool(true)),
            ("Version", .string(ConsulAgent.consulVersion)), ("RegdnsVersion", .string(agent.version)),
        ])
        return .object([
            ("Config", config), ("DebugConfig", debugConfig(local)), ("Coord", ConsulAgent.coordinate),
            ("Member", agent.rendered(local, hasACLs: dialect.requiresTokens)), ("Stats", statistics(local, tenant)),
            ("Meta", .object(local.shownMeta.map { ($0.name, .string($0.text)) })),
        ])
    }

    /// Nomad reads the DNS, gRPC and Connect fields. A port of -1 means that the listener is off.
    private func debugConfig(_ local: ConsulMember) -> JSONValue {
        let dnsAddresses = ["tcp", "udp"].flatMap { scheme in
            agent.environment.dnsAddresses.map { "\(scheme)://\(ConsulMember.endpoint(host: $0.host, port: $0.port))" }
        }
        var node = NodeRecord(name: local.name, address: local.address)
        node.agentStatus = local.status
        return .object([
            ("ACLsEnabled", .bool(dialect.requiresTokens)), ("AdvertiseAddrLAN", .string(local.address)),
            ("AdvertiseAddrWAN", .string(local.address)), ("ConnectEnabled", .bool(false)),
            ("DNSAddrs", .array(dnsAddresses.map(JSONValue.string))),
            ("DNSDomain", .string(agent.environment.dnsDomain ?? "")),
            ("DNSPort", .number("\(agent.environment.dnsAddresses.first?.port ?? -1)")),
            ("Datacenter", .string(agent.datacenter)), ("DevMode", .bool(false)), ("DisableCoordinates", .bool(true)),
            ("GRPCAddrs", .array([])), ("GRPCPort", .number("-1")), ("GRPCTLSPort", .number("-1")),
            ("NodeID", .string(local.id)),
            ("NodeMeta", .object(local.meta.sorted { $0.key < $1.key }.map { ($0, .string($1)) })),
            ("NodeName", .string(local.name)), ("PrimaryDatacenter", .string(agent.datacenter)),
            ("Revision", .string(ConsulAgent.revision)), ("SegmentName", .string("")),
            ("SerfPortLAN", .number("\(ConsulAgent.gossipPort(of: local))")), ("ServerMode", .bool(true)),
            ("ServerPort", .number("\(local.serverPort)")),
            ("TaggedAddresses", .written(by: node.writeTaggedAddresses)),
            ("Version", .string(ConsulAgent.consulVersion)), ("VersionPrerelease", .string("")),
        ])
    }

    /// What `consul info` prints. All values are strings.
    private func statistics(_ local: ConsulMember, _ tenant: Namespace) -> JSONValue {
        let (members, leader) = (agent.members.all, agent.members.leader)
        func count(_ status: ConsulMember.Status) -> Int { members.count { $0.status == status } }
        let isLeader = leader.name == local.name
        let index = "\(max(1, ConsulIndex.of(changes.registry.revision)))"
        let build: KeyValuePairs = [
            "prerelease": "", "revision": ConsulAgent.revision, "version": ConsulAgent.consulVersion,
        ]
        let server: KeyValuePairs = [
            "acl": dialect.requiresTokens ? "enabled" : "disabled", "bootstrap": "false",
            "known_datacenters": "\(1 + agent.remoteDatacenters(for: tenant).count)",
            "leader": "\(isLeader)", "leader_addr": leader.serverAddress, "server": "true",
        ]
        let raft: KeyValuePairs = [
            "applied_index": index, "commit_index": index, "last_log_index": index,
            "num_peers": "\(members.count - count(.left) - 1)", "state": isLeader ? "Leader" : "Follower",
        ]
        let gossip: KeyValuePairs = [
            "failed": "\(count(.failed))", "left": "\(count(.left))", "members": "\(members.count)",
        ]
        return .object([
            ("agent", agentStatistics(tenant)), ("build", .strings(build)), ("consul", .strings(server)),
            ("raft", .strings(raft)), ("runtime", .strings(["os": "linux", "version": "regdns \(agent.version)"])),
            ("serf_lan", .strings(gossip)),
        ])
    }

    private func agentStatistics(_ tenant: Namespace) -> JSONValue {
        inventory.refresh()
        let services = inventory.localServices(in: tenant).compactMap { $0.entry(in: changes.registry) }
        let checks =
            (changes.node(agent.node, in: tenant)?.checks ?? []) + services.flatMap { ServiceRecord($0)?.checks ?? [] }
        // Monitors are script checks, which regdns does not run.
        return .strings([
            "check_monitors": "0", "check_ttls": "\(checks.count { $0.ttl != nil })", "checks": "\(checks.count)",
            "services": "\(services.count)",
        ])
    }
}
