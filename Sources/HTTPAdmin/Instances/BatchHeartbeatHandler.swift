import APISupport
import HTTPServer
import JSON
import RegistryStore

/// `POST /api/v1/heartbeats`: renews many instances in one request.
struct BatchHeartbeatHandler: Sendable {
    let writer: any RegistryWriter
    let registrar: InstanceRegistrar

    /// The maximum number of IDs per request. At the maximum ID length they fill a quarter of the body limit.
    static let maxIDs = 1000
    /// The number of IDs processed between yields.
    private static let idsPerYield = 128
    /// The maximum number of concurrent renewals per request that wait for an external store or the registry's lock.
    private static let maxConcurrentRenewals = 32

    static let failed = APIError(
        .badRequest, "Failed to renew instance registrations", detail: "ids: expected an array of instance IDs")

    /// Renews the known IDs and reports the unknown ones. The request fails only if the store rejects renewals, and can
    /// then be retried as a whole.
    func handle(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let fields = try JSONMembers(parsing: invocation.call.body, failure: Self.failed)
        guard let ids = try fields.strings("ids") else { throw Self.failed }
        guard ids.count <= Self.maxIDs else {
            throw Self.failed.with(detail: "ids: expected at most \(Self.maxIDs), got \(ids.count)")
        }
        var holders: [String?] = Array(repeating: nil, count: ids.count)
        if let names = try fields.strings("holders") {
            guard names.count == ids.count else { throw Self.failed.with(detail: "holders: expected one for each ID") }
            for index in names.indices {
                holders[index] = try RegistrationBody.holder(names[index], failing: Self.failed.message)
            }
        }
        let unknown: [String]
        do throws(RegistryError) {
            unknown = try await renew(ids, holders: holders, in: invocation.namespace)
        } catch {
            throw APIError(error, failing: Self.failed.message)
        }
        if !unknown.isEmpty, let gap = registrar.registry.completeness.missingEntries { throw APIError(gap) }
        return .json(.ok) { json in
            json.member("renewed", Int64(ids.count - unknown.count))
            json.member("gone", unknown)
        }
    }

    /// - Returns: The IDs that must be registered again.
    private func renew(
        _ ids: [String], holders: [String?], in namespace: Namespace
    ) async throws(RegistryError) -> [String] {
        var unknown: [Int] = []
        var waiting: [Int] = []
        for position in ids.indices {
            if position % Self.idsPerYield == Self.idsPerYield - 1 { await Task.yield() }
            do throws(RegistryError) {
                if holders[position] == nil, try writer.tryRenew(namespace: namespace, id: ids[position]) { continue }
                if let name = holders[position], registrar.tryRenew(ids[position], holder: name, in: namespace) {
                    continue
                }
                waiting.append(position)
            } catch .notFound {
                unknown.append(position)
            }
        }
        unknown += try await wait(for: waiting, of: ids, holders: holders, in: namespace)
        return unknown.sorted().map { ids[$0] }
    }

    /// Concurrently renews the IDs that missed the fast path, and returns the indices of the unknown ones.
    private func wait(
        for positions: [Int], of ids: [String], holders: [String?], in namespace: Namespace
    ) async throws(RegistryError) -> [Int] {
        let outcomes = await withTaskGroup(of: (unknown: [Int], failure: RegistryError?).self) { group in
            for lane in 0..<min(Self.maxConcurrentRenewals, positions.count) {
                group.addTask { [writer, registrar] in
                    var unknown: [Int] = []
                    for index in stride(from: lane, to: positions.count, by: Self.maxConcurrentRenewals) {
                        let id: String = ids[positions[index]]
                        do throws(RegistryError) {
                            if let holder = holders[positions[index]] {
                                try await registrar.renew(id, holder: holder, in: namespace)
                            } else {
                                try await writer.renew(namespace: namespace, id: id)
                            }
                        } catch .notFound {
                            unknown.append(positions[index])
                        } catch {
                            return (unknown, error)
                        }
                    }
                    return (unknown, nil)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        if let failure = outcomes.lazy.compactMap(\.failure).first { throw failure }
        return outcomes.flatMap(\.unknown)
    }
}
