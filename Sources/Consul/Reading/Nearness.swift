import HTTPServer
import JSON
import RegistryStore

/// What `?near=` asks for: what is on close nodes first.
extension ConsulDoor {
    /// Puts a list in the order that the client asks for. This comes after the wait for a change: how far nodes are
    /// changes all the time, and is no news by itself.
    func nearestFirst(
        _ answer: HTTPAnswer, to request: ConsulRequest, by look: (ConsulRequest) throws(APIError) -> HTTPAnswer
    ) async throws(APIError) -> HTTPAnswer {
        guard let near = request.value("near"), !near.isEmpty, answer.status == .ok else { return answer }
        var request = request
        request.distances = await distances(from: near.lowercased())
        var answer = answer
        answer.body = try look(request).body
        return answer
    }

    /// How far nodes are from one of them, by name in lower case. From others than this one nothing is known but that
    /// they are near to themselves.
    private func distances(from node: String) async -> [String: Int64] {
        let own = agent.node.lowercased()
        guard node == "_agent" || node == own else { return [node: 0] }
        var distances: [String: Int64] = [:]
        for (name, time) in await roundTrips() { distances[name.lowercased()] = time }
        distances[own] = 0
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
