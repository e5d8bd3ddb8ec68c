package import HTTPServer
package import Settings
import Synchronization

/// How long credentials that were accepted stay valid.
package struct CredentialValidity: Sendable {
    /// The expiry time in Unix seconds, or infinity.
    let expiry: Double
    /// Whether the current keys, operator token and users still grant the same access.
    let isValid: @Sendable () -> Bool
    /// Describes a token that expires.
    let token: ExpiringCredential?

    package init(expiry: Double = .infinity, token: ExpiringCredential? = nil, isValid: @escaping @Sendable () -> Bool)
    {
        self.expiry = expiry
        self.token = token
        self.isValid = isValid
    }

    /// The validity of credentials that were revoked after they had been accepted.
    package static let revoked = CredentialValidity(expiry: -.infinity) { false }
}

/// Tracks the streams, watches and other waiting requests of all APIs, and ends those whose credentials expire or are
/// revoked. It has one entry for each open request, so the listeners' limits also limit its size.
package final class OpenRequests: Sendable {
    private struct Request {
        let validity: CredentialValidity
        let end: @Sendable () -> Void
    }

    private struct State {
        var requests: [Int: Request] = [:]
        var lastID = 0
        /// No request expires before this time.
        var nextExpiry = Double.infinity
        /// No request has a token that expires soon before this time.
        var nextNotice: Int64 = .max
        var ended = 0
    }

    private let state = Mutex(State())
    private let reloads = Atomic(0)
    private let now: @Sendable () -> Double
    /// Returns the validity of credentials that were just accepted, or nil if they cannot be revoked.
    package let validity: @Sendable (Credentials) -> CredentialValidity?

    /// - Parameter now: Returns the Unix time in seconds.
    package init(
        now: @escaping @Sendable () -> Double, validity: @escaping @Sendable (Credentials) -> CredentialValidity?
    ) {
        self.now = now
        self.validity = validity
    }

    /// Changes with every reload, so that a request can tell whether its authentication is outdated.
    package var generation: Int { reloads.load(ordering: .sequentiallyConsistent) }

    package var counts: (open: Int, ended: Int) { state.withLock { ($0.requests.count, $0.ended) } }

    /// The tokens of open requests that expire soon. They are in use, although they are not presented again.
    package func expiringTokens() -> [ExpiringCredential] {
        let now = Int64(now())
        return state.withLock { state in
            guard state.nextNotice <= now else { return [] }
            let tokens = state.requests.values.lazy.compactMap(\.validity.token)
            state.nextNotice = tokens.map(\.reportedDuring.lowerBound).min() ?? .max
            return Array(tokens.filter { $0.reportedDuring.contains(now) })
        }
    }

    // MARK: Revocation

    /// Ends the requests whose credentials are no longer valid. Call it after the secrets were reloaded.
    package func revalidate() {
        reloads.add(1, ordering: .sequentiallyConsistent)
        // Signatures are verified outside the lock.
        for (id, request) in state.withLock({ $0.requests }) where !request.validity.isValid() { end(id) }
    }

    /// Ends the requests whose credentials have expired.
    package func endExpired() {
        let now = now()
        let expired = state.withLock { state -> [Int] in
            guard state.nextExpiry <= now else { return [] }
            state.nextExpiry = state.requests.values.lazy.map(\.validity.expiry).filter { $0 > now }.min() ?? .infinity
            return state.requests.compactMap { $0.value.validity.expiry <= now ? $0.key : nil }
        }
        for id in expired { end(id) }
    }

    private func end(_ id: Int) {
        let request = state.withLock { state in
            let request = state.requests.removeValue(forKey: id)
            if request != nil { state.ended += 1 }
            return request
        }
        request?.end()
    }

    // MARK: Tracking requests

    /// Tracks a request until `remove` is called with the returned ID.
    ///
    /// - Parameter end: Ends the request. It is called at most once, on any thread, possibly before this returns.
    package func add(_ validity: CredentialValidity, end: @escaping @Sendable () -> Void) -> Int {
        let id = state.withLock { state in
            state.lastID += 1
            state.requests[state.lastID] = Request(validity: validity, end: end)
            state.nextExpiry = min(state.nextExpiry, validity.expiry)
            state.nextNotice = min(state.nextNotice, validity.token?.reportedDuring.lowerBound ?? .max)
            return state.lastID
        }
        // A reload since the request was authenticated did not see it.
        if validity.expiry <= now() || !validity.isValid() { self.end(id) }
        return id
    }

    /// Stops tracking a request. Returns false if it was ended.
    @discardableResult package func remove(_ id: Int) -> Bool {
        state.withLock { $0.requests.removeValue(forKey: id) } != nil
    }

    /// Runs `work`. If the credentials become invalid in the meantime, cancels it and returns nil.
    package func run<Value: Sendable>(
        while validity: CredentialValidity, _ work: @escaping @Sendable () async -> Value
    ) async -> Value? {
        let task = Task { await work() }
        let id = add(validity) { task.cancel() }
        let value = await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
        return remove(id) ? value : nil
    }

    // MARK: HTTP

    /// Makes an HTTP request end with its credentials: a wait fails with `rejection`, and a streamed body is aborted,
    /// so that it does not look complete. A write (`later`, with a method other than GET) runs to completion.
    ///
    /// - Parameter validity: Called only if the request waits or streams.
    package func guarding(
        _ result: Deferred<Operation.Outcome>, method: RequestMethod, rejection: @escaping @Sendable () -> APIError,
        validity: @escaping @Sendable () -> CredentialValidity?
    ) -> Deferred<Operation.Outcome> {
        typealias Wait = @Sendable () async -> Operation.Outcome
        func guarded(_ wait: @escaping Wait) -> Wait {
            guard let validity = validity() else { return wait }
            return { [self] in
                await run(while: validity, wait)?.map { guardingBody(of: $0) { validity } } ?? .failure(rejection())
            }
        }
        return switch result {
        case .longPoll(let wait): .longPoll(guarded(wait))
        case .cancelOnDisconnect(let wait): .cancelOnDisconnect(guarded(wait))
        case .later(let wait) where method == .get: .later(guarded(wait))
        case .now, .later: result.map { [self] outcome in outcome.map { guardingBody(of: $0, validity) } }
        }
    }

    private func guardingBody(of response: HTTPResponse, _ validity: () -> CredentialValidity?) -> HTTPResponse {
        guard case .stream(let produce) = response.body, let validity = validity() else { return response }
        var response = response
        response.body = .stream { [self] send in
            let result = await run(while: validity) { () -> Result<Void, any Error> in
                do {
                    // A producer may notice the cancellation late, or never.
                    return .success(
                        try await produce { chunk in
                            if Task.isCancelled, !validity.isValid() { throw StreamAbortedError() }
                            try await send(chunk)
                        })
                } catch {
                    return .failure(error)
                }
            }
            guard let result else { throw StreamAbortedError() }
            try result.get()
        }
        return response
    }
}
