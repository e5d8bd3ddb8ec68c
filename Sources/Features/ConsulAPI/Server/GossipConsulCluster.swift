import FeatureAPI
import HTTPServer
import RegistryStore
import Settings

/// Connects the Consul API's member endpoints to the gossip cluster.
struct GossipConsulCluster: ConsulCluster {
    let gossip: any Cluster

    func members() async throws(APIError) -> [ConsulMember] {
        guard !gossip.hasLeft else { return [] }
        let members = try await perform("Failed to list the members") { () throws(ClusterError) in
            try await gossip.control.members()
        }
        return members.compactMap { member in
            guard member.role == "regdns", !member.unmanagedKinds.contains(.consul),
                let endpoint = SocketEndpoint.parse(member.address)
            else { return nil }
            let status: ConsulMember.Status =
                switch member.state {
                case .alive, .suspect: .alive
                case .dead: .failed
                case .left: .left
                }
            return ConsulMember(
                name: member.name, address: endpoint.host, status: status,
                gossip: .init(address: endpoint.host, port: Int(endpoint.port)))
        }
    }

    func join(_ address: String) async throws(APIError) {
        let failure = "Failed to join \(address)"
        let result = try await perform(failure) { () throws(ClusterError) in try await gossip.control.join([address]) }
        if result.joined.isEmpty { throw APIError(.internalServerError, failure, detail: "no member responded") }
    }

    func leave() async throws(APIError) {
        try await perform("Failed to leave") { () throws(ClusterError) in try await gossip.control.leave() }
    }

    func forget(_ name: String) async throws(APIError) {
        do throws(ClusterError) {
            try await gossip.control.forceLeave(name)
        } catch {
            if error != .unknownMember(name) { throw Self.apiError(error, "Failed to remove \(name)") }
        }
    }

    private func perform<Value>(
        _ failure: String, _ operation: () async throws(ClusterError) -> Value
    ) async throws(APIError) -> Value {
        do throws(ClusterError) {
            return try await operation()
        } catch {
            throw Self.apiError(error, failure)
        }
    }

    private static func apiError(_ error: ClusterError, _ message: String) -> APIError {
        switch error {
        case .off, .left: APIError(.conflict, message, detail: "this node is not in a cluster")
        case .refused(let reason): APIError(.conflict, message, detail: reason)
        case .unknownMember(let name): APIError(.notFound, message, detail: "\"\(name)\" is not a member")
        case .invalid(_, _, let expected): APIError(.internalServerError, message, detail: "expected \(expected)")
        case .unavailable(let reason): APIError(.serviceUnavailable, message, detail: reason)
        }
    }
}
