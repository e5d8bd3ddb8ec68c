package import HTTPServer
package import RegistryStore

/// The rules for a node that may lack data. An empty list or a 404 would make clients drop the instances that they
/// know, whereas a 503 makes them try another node.
extension Operation {
    /// How much of the registry a response depends on.
    package enum Reads: Sendable {
        /// The default: a GET request may return a list, and any other request concerns the entries that it names.
        case byMethod
        /// Any number of entries, whatever the method.
        case list
        /// One entry or none, unless `isList` holds for the request.
        case oneEntry(isList: @Sendable (HTTPCall) -> Bool = { _ in false })
        /// A copy of the data that could replace the cluster's, or a monitoring system's targets. Every gap prevents
        /// it, unless the request has `IncompleteHeader.allow`.
        case snapshot
    }

    /// Returns the gap that prevents a request from running, if there is one.
    func gap(blocking call: HTTPCall, in completeness: Completeness) -> Completeness.Gap? {
        guard let gap = completeness.gap, needsState else { return nil }
        if case .snapshot = reads {
            return ["true", gap.name].contains(call.headers[IncompleteHeader.allow]) ? nil : gap
        }
        return completeness.gap(blockingList: returnsList(call), isDelete: call.method == .delete)
    }

    /// Replaces an outcome that may be wrong because entries are missing, which can also begin during a blocking query
    /// or a stream.
    func withholding(_ outcome: Outcome, of call: HTTPCall, in completeness: Completeness) -> Outcome {
        let gap: Completeness.Gap? = completeness.missingEntries
        guard gap != nil || call.isRead, needsState else { return outcome }
        if let gap = completeness.missingConfirmation, isDenial(outcome, of: call) { return .failure(APIError(gap)) }
        if case .snapshot = reads { return outcome }
        switch outcome {
        case .failure(let error):
            guard let gap, error.status.isDenial else { return outcome }
            return .failure(APIError(gap))
        case .success(var response):
            if let gap, response.status.isDenial || response.status.code == 200 && returnsList(call) {
                return .failure(APIError(gap))
            }
            guard case .stream(let produce) = response.body else { return outcome }
            response.body = .stream { send in
                try await produce { chunk in
                    if let gap = completeness.missingEntries { throw APIError(gap) }
                    try await send(chunk)
                }
            }
            return .success(response)
        }
    }

    /// Whether the outcome of a read would make a client drop what it knows.
    private func isDenial(_ outcome: Outcome, of call: HTTPCall) -> Bool {
        guard call.isRead, !mayDeny(call) else { return false }
        if case .snapshot = reads, call.headers[IncompleteHeader.allow] != nil { return false }
        return switch outcome {
        case .failure(let error): error.status.isDenial
        case .success(let response): response.status.isDenial || response.isEmptyList
        }
    }

    private func returnsList(_ call: HTTPCall) -> Bool {
        switch reads {
        case .byMethod: call.isRead
        case .list, .snapshot: true
        case .oneEntry(let isList): isList(call)
        }
    }
}

extension Registry {
    /// Throws instead of letting a request find no instances while a source may have some.
    ///
    /// - Parameter service: Nil for a list of all services.
    package func checkSources(of service: String?, in namespace: Namespace) throws(APIError) {
        guard completeness.has(.unreadSource), namespace == .default else { return }
        let count: Int =
            service.map { instanceCount(namespace: namespace, ofServiceInAnyCase: $0) }
            ?? instanceCount(namespace: namespace)
        if count == 0 { throw APIError(.unreadSource) }
    }
}

extension Completeness {
    /// Returns the gap that prevents an API request other than a backup or an export, if there is one.
    package func gap(blockingList isList: Bool, isDelete: Bool) -> Gap? {
        switch gap {
        case nil, .neverSynced, .unreadSource, .unconfirmed, .soleSurvivor: nil
        case .loading: .loading
        case .expiredEntries: isList ? .expiredEntries : nil
        // Deletes make room, which a node may need in order to finish loading.
        case .refusedEntries: isList || has(.loading) && !isDelete ? .refusedEntries : nil
        }
    }
}

/// The headers with which a client accepts a backup or an export from an incomplete node. Older servers ignore them.
package enum IncompleteHeader {
    /// A request header: `true`, or the name of the one gap that the client accepts.
    package static let allow = HeaderName("X-Regdns-Allow-Incomplete")
    /// A response header that names the node's gap.
    package static let gap = HeaderName("X-Regdns-Incomplete")
}

extension APIError {
    /// The error for a request that a gap prevents.
    package init(_ gap: Completeness.Gap) {
        let message = gap == .loading ? Self.notReady.message : "The registry is incomplete"
        self.init(.serviceUnavailable, message, detail: gap.explanation, retryAfterSeconds: 1)
    }
}

extension HTTPCall {
    fileprivate var isRead: Bool { method == .get || method == .head }
}

extension HTTPStatus {
    /// Whether the status claims that something does not exist.
    fileprivate var isDenial: Bool { code == 404 || code == 410 }
}
