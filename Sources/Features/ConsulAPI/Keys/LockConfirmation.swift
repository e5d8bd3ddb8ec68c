import APISupport
import HTTPServer
import RegistryStore
import Synchronization

/// Makes reads of held locks fail on a node that has lost contact with its etcd cluster.
///
/// A holder learns that it has lost its lock by watching the key. The mirror of an isolated node would show the lock
/// as held forever, while the other nodes give it to someone else.
final class LockConfirmation: Sendable {
    /// How often a blocked query checks the contact. With the store's timeout, a holder finds out after about 6 s. Its
    /// session lasts longer than that.
    private static let interval: Int64 = 2_000
    /// Failures within this time are retried, so that an etcd election does not make holders give up their locks.
    private static let retryMilliseconds: Int64 = 2_500
    private static let retryDelay: Duration = .milliseconds(250)

    private let keys: KeyValues
    /// The monotonic time at which the last successful check started. All blocked queries share it.
    private let confirmedAt = Mutex<Int64?>(nil)

    init(keys: KeyValues) { self.keys = keys }

    /// Runs a KV query. If it shows a lock and does not allow `?stale`, it fails once the store cannot be reached.
    func respond(
        to request: ConsulRequest, by query: @escaping @Sendable () async throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        guard keys.hasRemoteStore, !request.has("stale"), !locks(request).isEmpty else { return try await query() }
        try await confirm(request)
        guard request.wait != nil else { return try await query() }
        return try await withTaskGroup(of: Result<HTTPResponse, APIError>?.self) { group in
            group.addTask {
                do throws(APIError) { return .success(try await query()) } catch { return .failure(error) }
            }
            group.addTask { await self.watchContact(request).map { .failure($0) } }
            defer { group.cancelAll() }
            for await case let result? in group { return result }
            return .failure(.notReady)
        }.get()
    }

    /// Returns the error once a check fails, or nil when the task is cancelled.
    private func watchContact(_ request: ConsulRequest) async -> APIError? {
        while true {
            let age = keys.clock.monotonicMilliseconds() - (confirmedAt.withLock { $0 } ?? 0)
            do throws(APIError) {
                if age >= Self.interval { try await confirm(request) }
            } catch {
                return error
            }
            // The jitter lets one query do the check for the others.
            let pause = (age < Self.interval ? Self.interval - age : Self.interval) + .random(in: 1...250)
            guard (try? await Task.sleep(for: .milliseconds(pause))) != nil else { return nil }
        }
    }

    private func locks(_ request: ConsulRequest) -> [Entry] {
        guard !request.has("keys") else { return [] }
        if request.has("recurse") { return keys.locks(prefix: request.name.utf8, request.namespace) }
        let attributes = keys.attributes(of: request.name.utf8, request.namespace)
        return attributes.session == nil ? [] : [attributes.entry].compactMap(\.self)
    }

    private func confirm(_ request: ConsulRequest) async throws(APIError) {
        let start = keys.clock.monotonicMilliseconds()
        while true {
            let attempt = keys.clock.monotonicMilliseconds()
            let reads = locks(request).map { ReadKeys(namespace: $0.namespace, key: $0.key, entry: $0) }
            do throws(APIError) {
                // Only a request that has reached the store counts for the other queries.
                guard !reads.isEmpty, try await keys.confirm(reads.map(Intent.require)) else { return }
                confirmedAt.withLock { $0 = max($0 ?? attempt, attempt) }
                return
            } catch {
                guard keys.clock.monotonicMilliseconds() - start < Self.retryMilliseconds,
                    (try? await Task.sleep(for: Self.retryDelay)) != nil
                else { throw error }
            }
        }
    }
}

extension KeyValues {
    /// etcd's limit on the comparisons of one transaction.
    private static let maxComparisons = 128

    /// Whether the keys are in an etcd cluster, of which this node has a copy that may lag.
    var hasRemoteStore: Bool { registry.isMirror && !writer.takesSingleWrites }

    /// Checks reads of the mirror against the store. Returns false if the mirror has received newer data meanwhile.
    func confirm(_ requirements: [Intent]) async throws(APIError) -> Bool {
        do throws(RegistryError) {
            try await writer.apply(Array(requirements.prefix(Self.maxComparisons)))
            return true
        } catch .preconditionFailed {
            return false
        } catch {
            throw APIError(ofConsul: error, failing: "Cannot confirm the keys with the store; ?stale skips this")
        }
    }
}
