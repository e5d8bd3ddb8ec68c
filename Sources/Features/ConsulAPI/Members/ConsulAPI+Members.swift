import Basics
import HTTPServer
import HealthChecks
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
        await memberMonitor.updateForClient()
        let members = agent.members.all.map { agent.rendered($0, hasACLs: dialect.requiresTokens, isWAN: isWAN) }
        return try await request.evaluate(items: members.count) { () throws(APIError) in
            try .consul(list: members.map { member in { $0.write(member) } }, .member, request)
        }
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
        let name = request.name
        inventory.refresh()
        if let member = agent.members.all.first(where: { $0.name == name }) {
            guard member.status != .alive else {
                throw APIError(
                    .conflict, "Node \"\(name)\" is alive", detail: "only a failed node can be forced to leave")
            }
            try await agent.environment.cluster?.forget(name)
            try await changes.apply([MemberRecord(member, removal: request.has("prune") ? .pruned : .left).intent])
        } else if !isUnlistedFailedAgent(name) {
            throw APIError(.internalServerError, "agent: No node found with name '\(name)'", detail: "")
        }
        let keys = Array(inventory.records(ofNode: name))
        for batch in keys.batches(of: Self.removalsPerWrite) {
            // Unlike a deletion, an expiry lets the agent restore its services if it returns.
            try await changes.applyWithRetry { batch.compactMap { $0.entry(in: changes.registry) }.map(Intent.expire) }
        }
        await memberMonitor.update()
    }

    /// Whether an agent is gone and is known only from its services and checks. It failed before this node started, or
    /// it ran an earlier version on an external store.
    private func isUnlistedFailedAgent(_ name: String) -> Bool {
        let isAgent = inventory.records(ofNode: name).contains { key in
            guard let entry = key.entry(in: changes.registry) else { return false }
            return key.isNode ? NodeRecord(entry)?.isOfAgent == true : ServiceRecord.isOfAgent(entry)
        }
        return isAgent && membership.state(of: name).isGone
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
