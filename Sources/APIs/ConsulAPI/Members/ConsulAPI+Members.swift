import HTTPServer
import JSON
import RegistryStore

/// Lists and changes the cluster's members.
extension ConsulAPI {
    /// The most records that one write removes, which stays below etcd's default transaction limit.
    private static let removalsPerWrite = 64

    func listMembers(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let isWAN = request.value("wan")?.isEmpty == false
        if let segment = request.value("segment"), !["", "_all"].contains(segment) {
            if isWAN { throw APIError(.badRequest, "Cannot provide a segment with wan=true", detail: "") }
            throw APIError(
                .internalServerError, "Network segments are not supported in this version of Consul", detail: "")
        }
        let matches = try request.filter(.member)
        await memberMonitor.updateForClient()
        let members = agent.members.all.map { agent.rendered($0, hasACLs: dialect.requiresTokens, isWAN: isWAN) }
        return try .consul(list: members.filter(matches), request)
    }

    func join(_ request: ConsulRequest) async throws(APIError) {
        try rejectWAN(request)
        try await cluster(for: "join").join(request.name)
        await memberMonitor.update()
    }

    /// Leaves the gossip cluster. Unlike a Consul agent, the process continues to run.
    func leave() async throws(APIError) {
        try await cluster(for: "leave").leave()
        await memberMonitor.update()
    }

    /// Marks a failed member as having left, on every node, and removes its services and checks.
    func forceLeave(_ request: ConsulRequest) async throws(APIError) {
        try rejectWAN(request)
        await memberMonitor.updateForClient()
        guard let member = agent.members.all.first(where: { $0.name == request.name }) else {
            throw APIError(.internalServerError, "agent: No node found with name '\(request.name)'", detail: "")
        }
        guard member.status != .alive else {
            throw APIError(
                .conflict, "Node \"\(member.name)\" is alive", detail: "only a failed node can be forced to leave")
        }
        try await agent.environment.cluster?.forget(member.name)
        try await changes.apply([MemberRecord(member, removal: request.has("prune") ? .pruned : .left).intent])
        inventory.refresh()
        let keys = Array(inventory.records(ofNode: member.name))
        for start in stride(from: 0, to: keys.count, by: Self.removalsPerWrite) {
            // Unlike a deletion, an expiry lets the agent restore its services if it returns.
            try await changes.applyWithRetry {
                keys[start...].prefix(Self.removalsPerWrite).compactMap { $0.entry(in: changes.registry) }.map {
                    .expire(namespace: $0.namespace, key: $0.key, modRevision: $0.modRevision)
                }
            }
        }
        await memberMonitor.update()
    }

    private func rejectWAN(_ request: ConsulRequest) throws(APIError) {
        guard request.value("wan")?.isEmpty == false else { return }
        throw APIError(
            .notImplemented, "WAN federation is not supported", detail: "the only datacenter is \"\(agent.datacenter)\""
        )
    }

    private func cluster(for action: String) throws(APIError) -> any ConsulCluster {
        guard let cluster = agent.environment.cluster else {
            let remedy =
                changes.registry.isMirror
                ? "its members are the nodes that use the same --store" : "start it with --gossip to form a cluster"
            throw APIError(.conflict, "Cannot \(action) a cluster", detail: "this node does not gossip; \(remedy)")
        }
        return cluster
    }
}
