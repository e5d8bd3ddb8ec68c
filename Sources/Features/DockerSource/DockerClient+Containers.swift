import Basics
import Discovery
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import RegistryStore
import Settings
import TLS

/// The container and event endpoints, which the Docker source uses.
extension DockerClient {
    enum Inspection: Sendable {
        case found(Container)
        /// The container no longer exists.
        case absent
        case unreadable(String)
    }

    /// The events that cause a container to be inspected again. `remove` is Podman's name for `destroy`.
    private static let events = [
        "start", "die", "pause", "unpause", "rename", "health_status", "destroy", "remove", "connect", "disconnect",
    ]
    /// The maximum length of one line of the event stream.
    private static let maxEventBytes = 1 << 20

    // MARK: Containers

    /// The response to a request for a list of containers.
    private struct Listing {
        let containers: [(id: String, status: String)]
        let isFromPodman: Bool
    }

    /// Returns the IDs of all running containers, including paused ones.
    func running() async throws(SourceError) -> [String] {
        let listing = try await list(states: [])
        // Unlike Docker, Podman omits paused containers by default.
        let paused = listing.isFromPodman ? try await list(states: ["paused"]).containers : []
        return (listing.containers + paused).map(\.id)
    }

    /// Returns the IDs of exited and dead containers, except those that exited with status 0.
    func ended() async throws(SourceError) -> [String] {
        let listing: Listing
        do {
            listing = try await list(states: ["exited", "dead"])
        } catch {
            // Podman has no state `dead`, and rejects the request.
            listing = try await list(states: ["exited"])
        }
        return listing.containers.filter { !$0.status.hasPrefix("Exited (0)") }.map(\.id)
    }

    /// Lists the containers in the given states, or the running ones if `states` is empty.
    private func list(states: [String]) async throws(SourceError) -> Listing {
        let query = states.isEmpty ? "" : "?filters=" + PercentEncoding.part("{\"status\":\(Self.jsonArray(states))}")
        let (reply, json) = try await get("/containers/json" + query)
        guard reply.status == 200, let list = json?.arrayValue else {
            throw requestError(reply.status, json, "list containers")
        }
        return Listing(
            containers: list.compactMap { json in json.member("Id")?.stringValue.map { ($0, json.text("Status")) } },
            isFromPodman: reply.isFromPodman)
    }

    private static func jsonArray(_ strings: [String]) -> String {
        String(decoding: JSONValue.array(strings.map(JSONValue.string)).serialized(), as: UTF8.self)
    }

    /// Inspects a container. `tags` is the template that produces its tags.
    func container(_ id: String, tags: TagTemplate) async throws(SourceError) -> Inspection {
        let (reply, json) = try await get("/containers/\(PercentEncoding.part(id))/json")
        switch reply.status {
        case 200:
            let container = json.flatMap { Container($0, tags: tags, isFromPodman: reply.isFromPodman) }
            return container.map(Inspection.found) ?? .unreadable("the inspect response is incomplete")
        case 404: return .absent
        default: return .unreadable(requestError(reply.status, json, "inspect the container").reason)
        }
    }

    private func get(_ target: String) async throws(SourceError) -> (HTTPReply, JSONValue?) {
        do throws(HTTPRequestError) {
            let reply = try await agent.send(HTTPRequest(.GET, target))
            return (reply, try? JSONValue.parse(reply.body))
        } catch {
            throw connectionError(error)
        }
    }

    /// Converts a failed request into a source error, with a specific diagnosis if the Unix socket is unusable.
    private func connectionError(_ failure: HTTPRequestError) -> SourceError {
        let permissionError = origin.socketPath.flatMap { EngineSocket($0).refusal }
        return SourceError(permissionError?.line ?? "\(failure.server) \(failure.why)")
    }

    private func requestError(_ status: Int, _ json: JSONValue?, _ what: String) -> SourceError {
        let detail = json?.member("message")?.stringValue.map { ": " + PlainText.quoted($0) } ?? ""
        let how = status == 200 ? "(not a Docker API response)" : "(status \(status))\(detail)"
        return SourceError("\(origin) failed to \(what) \(how)")
    }

    // MARK: Events

    /// Streams container events. Throws when the engine closes the connection.
    ///
    /// - Parameters:
    ///   - since: The Unix time in seconds from which past events are replayed.
    ///   - begin: Called once the stream is open. Events that occur while it runs are not lost.
    ///   - each: Called with the ID of each container that must be inspected again.
    func events(
        since: Int64, begin: () async throws -> Void, each: (String) async throws -> Void
    ) async throws {
        let names = Self.jsonArray(Self.events)
        let filters = PercentEncoding.part("{\"event\":\(names),\"type\":[\"container\",\"network\"]}")
        var request = HTTPRequest(.GET, "/events?since=\(since)&filters=\(filters)")
        request.timeouts.read = nil
        do {
            try await agent.stream(request) { head, body in
                guard head.status == .ok else {
                    throw SourceError("\(origin) failed to stream events (status \(head.status.code))")
                }
                try await begin()
                try await body.forEachLine(max: Self.maxEventBytes) { line in
                    if let id = Self.container(of: line) { try await each(id) }
                }
            }
        } catch let failure as HTTPRequestError {
            throw connectionError(failure)
        }
        throw SourceError("\(origin) closed the event stream")
    }

    /// Returns the ID of the container that an event refers to, if any.
    private static func container(of line: [UInt8]) -> String? {
        guard let event = try? JSONValue.parse(line), let actor = event.member("Actor") else { return nil }
        guard event.member("Type")?.stringValue == "network" else { return actor.member("ID")?.stringValue }
        // Docker's actor is the network, and Podman's is the container. Podman also reports removed networks.
        guard event.text("Action") != "remove", event.text("Action") != "destroy" else { return nil }
        return (actor.member("Attributes")?.member("container") ?? actor.member("ID"))?.stringValue
    }
}

extension HTTPReply {
    fileprivate var isFromPodman: Bool { headers.contains(name: "Libpod-Api-Version") }
}
