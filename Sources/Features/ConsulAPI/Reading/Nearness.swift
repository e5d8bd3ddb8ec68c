import HTTPServer
import JSON
import RegistryStore

/// Support for `?near=`, which sorts results by the distance of their node.
extension ConsulAPI {
    /// Sorts a list response by `?near=`. This happens after blocking, because round-trip times change constantly and
    /// must not wake a blocking query.
    func nearestFirst(
        _ response: HTTPResponse, to request: ConsulRequest,
        by evaluate: (ConsulRequest) throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        guard let near = request.value("near"), !near.isEmpty, response.status == .ok else { return response }
        var request = request
        request.distances = await distances(from: near.lowercased())
        var response = response
        response.body = try await request.evaluate(items: changes.registry.entryCount(of: request.namespace)) {
            () throws(APIError) in try evaluate(request).body
        }
        return response
    }

    /// Returns the distances from `node` by lowercase name. For a node other than this one, only its distance to itself
    /// is known.
    private func distances(from node: String) async -> [String: Int64] {
        let localNode = agent.node.lowercased()
        guard node == "_agent" || node == localNode else { return [node: 0] }
        var distances: [String: Int64] = [:]
        for (name, time) in await roundTrips() { distances[name.lowercased()] = time }
        distances[localNode] = 0
        return distances
    }
}

extension ConsulRequest {
    /// The sort key of a list item for `?near=`: the distance of its node. Nodes of unknown distance come last.
    func distance(of value: JSONValue) -> Int64 {
        let node = value.member("Node")
        let name = node?.stringValue ?? node?.member("Node")?.stringValue ?? ""
        return distances?[name.lowercased()] ?? .max
    }
}
