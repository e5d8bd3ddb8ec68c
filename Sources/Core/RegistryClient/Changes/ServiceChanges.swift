import HTTPClient
import NIOHTTP1

/// A change to the instances of a service.
public enum ServiceChange: Hashable, Sendable {
    /// The complete list, which replaces all earlier state. It is sent first, and again if changes were missed.
    case all([ServiceInstance])
    /// The instance was registered or updated.
    case present(ServiceInstance)
    /// The instance was deregistered, or its lease expired.
    case gone(ServiceInstance)
}

extension [ServiceInstance] {
    /// Applies a change, keeping the array in sync with the registry.
    public mutating func apply(_ change: ServiceChange) {
        switch change {
        case .all(let instances): self = instances
        case .present(let instance):
            if let index = firstIndex(where: { $0.id == instance.id }) {
                self[index] = instance
            } else {
                append(instance)
            }
        case .gone(let instance): removeAll { $0.id == instance.id }
        }
    }
}

/// An asynchronous sequence of a service's current instances, followed by their changes.
///
/// After a disconnect it resumes where it left off, or sends the complete list again if it cannot. It ends when its
/// task is cancelled, and throws if no server is reachable at the start or a server rejects the request.
public struct ServiceChanges: AsyncSequence, Sendable {
    fileprivate let client: RegdnsClient
    fileprivate let service: String?

    /// Returns an iterator with its own connection.
    public func makeAsyncIterator() -> Iterator { Iterator(self) }

    /// An iterator that reads changes only as fast as they are consumed.
    public struct Iterator: AsyncIteratorProtocol {
        private let reader: EventReader
        private let service: String?

        fileprivate init(_ changes: ServiceChanges) {
            reader = EventReader(changes.client, service: changes.service)
            service = changes.service
        }

        /// Returns the next change, or nil if the task is cancelled.
        public nonisolated(nonsending) mutating func next() async throws(RegdnsError) -> ServiceChange? {
            while let event = try await reader.next() {
                switch event.name {
                case "ready", "compacted": if let list = try await list() { return .all(list) }
                case "registered", "updated": if let instance = Self.instance(event) { return .present(instance) }
                case "deregistered", "expired": if let instance = Self.instance(event) { return .gone(instance) }
                default: continue
                }
            }
            return nil
        }

        /// Lists the instances from the server that sends the events. If it is unreachable, restarts the stream and
        /// returns nil.
        private nonisolated(nonsending) func list() async throws(RegdnsError) -> [ServiceInstance]? {
            let link = reader.link
            do throws(RegdnsError) {
                return try await RegdnsClient.instances(of: service, tags: [], status: nil) {
                    path throws(RegdnsError) in (try await link.send(.GET, path), link)
                }
            } catch {
                guard error.code == .unreachable else { throw error }
                await reader.restart()
                return nil
            }
        }

        private static func instance(_ event: ServerSentEvent) -> ServiceInstance? {
            (try? JSONValue.parse(Array(event.data.utf8)))?.member("instance").flatMap(ServiceInstance.init)
        }
    }
}

extension RegdnsClient {
    /// Returns a service's instances in any status, followed by their changes.
    ///
    /// - Parameter service: The service to watch, or nil for all services.
    public func changes(of service: String? = nil) -> ServiceChanges { ServiceChanges(client: self, service: service) }
}
