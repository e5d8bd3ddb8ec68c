import Discovery
import RegistryStore

/// A step in listing and watching a resource.
package enum KubernetesUpdate<Object: Sendable>: Sendable {
    /// A page of a list has arrived. Its objects follow with `listed`.
    case listProgress
    /// All objects of the resource. They replace everything that was reported before.
    case listed([Object])
    /// The server has accepted a watch, so changes are being received.
    case watching
    /// An object was added or modified.
    case changed(Object)
    case deleted(Object)
}

extension KubernetesClient {
    /// A watch that ends within this many milliseconds without any event counts as a failure.
    private static let shortestWatch: Int64 = 1_000
    /// The range of watch timeouts in seconds. They are random so that the watches do not all end together.
    private static let watchSeconds = 300...600
    /// The maximum number of attempts at a list whose continue token expires before the last page.
    private static let maxListAttempts = 5

    /// Lists a resource and watches it, until a request fails or the task is cancelled. Watches that time out are
    /// resumed, and the resource is listed again when its version has expired.
    ///
    /// - Parameter version: The resource version to resume from, or nil to start with a list. It is updated with each
    ///   event, and is nil if a list failed.
    func listAndWatch<Object>(
        _ resource: KubernetesResource, version: inout String?, clock: RegistryClock,
        decode: @escaping KubernetesDecoder<Object>, take: (KubernetesUpdate<Object>) -> Void
    ) async throws {
        while !Task.isCancelled {
            let isFresh = version == nil
            if isFresh { version = try await listRestarting(resource, decode: decode, take: take) }
            let start = clock.monotonicMilliseconds()
            var hasEvents = false
            let seconds = Int.random(in: Self.watchSeconds)
            let end = try await watch(resource, after: version ?? "", seconds: seconds, decode: decode) {
                take(.watching)
            } take: { update, newVersion in
                hasEvents = true
                if !newVersion.isEmpty { version = newVersion }
                if let update { take(update) }
            }
            let isShort = clock.monotonicMilliseconds() - start < Self.shortestWatch && !hasEvents
            switch end {
            case .expired:
                version = nil
                if isFresh && isShort {
                    throw SourceError("\(access.description) expired a new list of \(resource.plural) immediately")
                }
            case .closed where isShort && !Task.isCancelled:
                throw SourceError("\(access.description) closed the watch of \(resource.plural) immediately")
            case .closed: continue
            }
        }
    }

    /// Lists a resource, starting over when the continue token expires. Returns the resource version.
    private func listRestarting<Object>(
        _ resource: KubernetesResource, decode: @escaping KubernetesDecoder<Object>,
        take: (KubernetesUpdate<Object>) -> Void
    ) async throws -> String {
        var attempts = 1
        while true {
            do {
                let (objects, version) = try await list(resource, decode: decode) { take(.listProgress) }
                take(.listed(objects))
                return version
            } catch let error as StatusError where error.status == 410 && attempts < Self.maxListAttempts {
                attempts += 1
            }
        }
    }
}
