import Basics
import Discovery
package import RegistryStore

/// A failed attempt to list or watch a resource.
package struct KubernetesWatchError: Error, Hashable, Sendable {
    /// The message, which names the server and suggests a fix.
    package let reason: String
    /// The HTTP status, or nil if the server did not return an error response.
    package let status: Int?
    /// The minimum retry delay that the server requested, in milliseconds.
    fileprivate let pause: Int64

    fileprivate init(_ error: SourceError, status: Int?) {
        reason = error.reason
        pause = error.pause
        self.status = status
    }
}

/// Lists and watches one resource for as long as its task runs, and retries with backoff after every failure.
package struct KubernetesWatcher<Object: Sendable>: Sendable {
    private let access: KubernetesAccess
    private let resource: KubernetesResource
    private let clock: RegistryClock
    private let decode: KubernetesDecoder<Object>

    package init(
        _ resource: KubernetesResource, access: KubernetesAccess, clock: RegistryClock,
        decode: @escaping KubernetesDecoder<Object>
    ) {
        self.access = access
        self.resource = resource
        self.clock = clock
        self.decode = decode
    }

    /// Runs until the task is cancelled. The first update with objects is always `listed`.
    ///
    /// - Parameter onFailure: Called for each failed attempt. The next `listed` or `watching` update means recovery.
    package func run(take: (KubernetesUpdate<Object>) -> Void, onFailure: (KubernetesWatchError) -> Void) async {
        var version: String?
        var backoff = RetryBackoff()
        var random = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            let start = clock.monotonicMilliseconds()
            do throws(KubernetesWatchError) {
                try await follow(from: &version, take)
            } catch {
                if Task.isCancelled { return }
                onFailure(error)
                let delay = backoff.next(afterUse: clock.monotonicMilliseconds() - start, random: &random)
                try? await Task.sleep(for: .milliseconds(max(delay, error.pause)))
            }
        }
    }

    /// Makes one attempt with a new client, which loads the current certificates.
    private func follow(
        from version: inout String?, _ take: (KubernetesUpdate<Object>) -> Void
    ) async throws(KubernetesWatchError) {
        let client: KubernetesClient
        do throws(SourceError) {
            client = try KubernetesClient(access)
        } catch {
            throw KubernetesWatchError(error, status: nil)
        }
        do {
            try await client.listAndWatch(resource, version: &version, clock: clock, decode: decode, take: take)
        } catch {
            let statusError = error as? KubernetesClient.StatusError
            if statusError?.isBusy == false { version = nil }
            throw KubernetesWatchError(client.sourceError(error, resource), status: statusError?.status)
        }
    }
}
