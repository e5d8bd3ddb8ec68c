import APISupport
import HTTPServer
import RegistryStore

/// One request to `/v2/keys`.
struct KeysRequest {
    var keyspace: Keyspace
    /// The conditional writes that this node may evaluate.
    let comparisons: ComparisonRule
    let metrics: EtcdMetrics
    let method: String
    /// The key as a clean path; empty for the root.
    let key: [UInt8]
    let query: ArraySlice<UInt8>
    /// The `Content-Type` header, or an empty string if there is none.
    let contentType: String
    let body: [UInt8]
    /// Nil unless the request's credential has a scope.
    let access: ScopedAccess?

    private static let methods = ["HEAD", "GET", "PUT", "POST", "DELETE"]

    /// Handles the request. The response is deferred for large results and for writes that wait for the disk or an
    /// external cluster.
    func respond() -> PendingEtcdResponse {
        guard let access, !access.scope.isUser, method == "GET" else { return unfilteredResponse() }
        return unfilteredResponse().map { $0.filtered(by: access) }
    }

    private func unfilteredResponse() -> PendingEtcdResponse {
        guard Self.methods.contains(method) else { return .now(.methodNotAllowed(Self.methods.joined(separator: ","))) }
        do throws(V2Error) {
            guard body.count <= EtcdHTTPHandler.maxBodyBytes else {
                throw V2Error(.tooLarge, cause: "body: more than \(EtcdHTTPHandler.maxBodyBytes) bytes")
            }
            let parameters = try KeysParameters(method: method, form: form())
            if parameters.importedServices != nil, !key.starts(with: keyspace.registry.layout.prefixBytes) {
                throw V2Error(.invalidField, cause: "\"\(DirectoryMarker.servicesField)\" needs a SkyDNS directory")
            }
            if let access, access.scope.isUser {
                if let denial = denial(ofValueIn: parameters, access) { return .now(denial) }
            } else if let access {
                try check(parameters, access)
            }
            if parameters.wait { return .now(try wait(parameters)) }
            let action = action(parameters)
            let withNodes = !(parameters.noValueOnSuccess && action.writesValue)
            guard let operation = operation(action, parameters) else {
                let read: @Sendable () -> EtcdResponse = {
                    respond(action, withNodes) { () throws(V2Error) in
                        try keyspace.read(key, recursive: parameters.recursive)
                    }
                }
                guard keyspace.hasManyKeys(below: key) else { return .now(read()) }
                return .later { await keyspace.largeResponseBuilder.make(read) }
            }
            guard comparisons.allows(operation) else {
                metrics.count { $0.locksRefused += 1 }
                keyspace.statistics.count(action, succeeded: false)
                throw V2Error(.compareFailed, cause: ComparisonRule.rejectionMessage, index: keyspace.index)
            }
            if let writer = keyspace.writer {
                return .later { await respond(action, withNodes, operation, through: writer) }
            }
            let write: @Sendable () -> EtcdResponse = {
                respond(action, withNodes) { () throws(V2Error) in try keyspace.write(operation) }
            }
            let isLarge = action == .delete && parameters.recursive && keyspace.hasManyKeys(below: key)
            return isLarge ? slowWriteResponse(write) : durableResponse(write)
        } catch {
            return .now(errorResponse(error))
        }
    }

    private func respond(
        _ action: KeyspaceEvent.Action, _ withNodes: Bool, _ run: () throws(V2Error) -> KeyspaceEvent
    ) -> EtcdResponse {
        do throws(V2Error) {
            return respond(.success(try run()), action, withNodes)
        } catch {
            return respond(.failure(error), action, withNodes)
        }
    }

    private func respond(
        _ action: KeyspaceEvent.Action, _ withNodes: Bool, _ operation: KeyspaceOperation,
        through writer: any RegistryWriter
    ) async -> EtcdResponse {
        do throws(V2Error) {
            return respond(.success(try await keyspace.write(operation, through: writer)), action, withNodes)
        } catch {
            return respond(.failure(error), action, withNodes)
        }
    }

    private func respond(
        _ result: Result<KeyspaceEvent, V2Error>, _ action: KeyspaceEvent.Action, _ withNodes: Bool
    ) -> EtcdResponse {
        switch result {
        case .success(let event):
            // Only listings can be too large: a write that was applied is always reported as such.
            let limit = action == .get ? keyspace.shared.responseBytes : .max
            guard let body = event.json(withNodes: withNodes, limit: limit) else {
                return respond(.failure(.responseTooLarge(limit: limit, index: event.index)), action, withNodes)
            }
            keyspace.statistics.count(action, succeeded: true)
            return EtcdResponse(
                status: event.isCreation ? 201 : 200, contentType: .json, fields: fields(index: event.index),
                body: body)
        case .failure(let error):
            if action == .get, error.code == .tooLarge { metrics.count { $0.responsesOverLimit += 1 } }
            keyspace.statistics.count(action, succeeded: false)
            return errorResponse(error)
        }
    }

    /// Returns the HTTP response for an error, with `Retry-After` if the server is overloaded or could not persist.
    func errorResponse(_ error: V2Error) -> EtcdResponse {
        var fields = [clusterID, (.etcdIndex, String(error.index))]
        if [.overloaded, .notPersisted].contains(error.code) { fields.append((.retryAfter, "1")) }
        return EtcdResponse(status: error.httpStatus, contentType: .json, fields: fields, body: error.json)
    }

    /// Runs a write and responds once it is durable.
    private func durableResponse(_ write: @escaping @Sendable () -> EtcdResponse) -> PendingEtcdResponse {
        guard let durability = keyspace.durability else { return .now(write()) }
        let outcome = durability.run(write) { $0.status >= 400 }
        if case .done(let response) = outcome { return .now(response) }
        return .later {
            do throws(RegistryError) {
                return try await durability.value(of: outcome)
            } catch {
                return errorResponse(keyspace.v2Error(error))
            }
        }
    }

    /// Like `durableResponse`, but runs a slow write off the event loop.
    private func slowWriteResponse(_ write: @escaping @Sendable () -> EtcdResponse) -> PendingEtcdResponse {
        .later {
            let response = await keyspace.largeResponseBuilder.make(write)
            do throws(RegistryError) {
                try await keyspace.durability?.settle()
            } catch {
                return errorResponse(keyspace.v2Error(error))
            }
            return response
        }
    }

    /// Starts a watch. The response head is sent immediately, and its index is the point after which the client misses
    /// no event.
    private func wait(_ parameters: KeysParameters) throws(V2Error) -> EtcdResponse {
        let (events, index) = try keyspace.watch(
            key, recursive: parameters.recursive, stream: parameters.stream, since: parameters.waitIndex)
        var response = EtcdResponse(status: 200, contentType: .json, fields: fields(index: index))
        response.events = events
        return response
    }

    /// Parses the parameters. The body is used only for `PUT` and `POST`, and only if it is a URL-encoded form.
    private func form() throws(V2Error) -> FormValues {
        var form: ArraySlice<UInt8> = []
        if method == "PUT" || method == "POST", try FormValues.isForm(contentType: contentType) { form = body[...] }
        return try FormValues(form: form, query: query)
    }

    private func action(_ parameters: KeysParameters) -> KeyspaceEvent.Action {
        switch method {
        case "PUT":
            switch parameters.previousExists {
            case false: .create
            case _ where parameters.compares: .compareAndSwap
            case true: .update
            default: .set
            }
        case "POST": .create
        case "DELETE": parameters.compares ? .compareAndDelete : .delete
        default: .get
        }
    }

    /// Returns the write to perform, or nil for a read.
    private func operation(_ action: KeyspaceEvent.Action, _ parameters: KeysParameters) -> KeyspaceOperation? {
        let write = KeyspaceWrite(
            value: parameters.value, ttl: parameters.ttl, refresh: parameters.refresh, directory: parameters.directory,
            scope: access?.scope.owner, importedServices: parameters.importedServices)
        let comparison = KeyspaceComparison(value: parameters.previousValue, index: parameters.previousIndex)
        switch action {
        case .set: return .set(key, write)
        case .create where method == "POST": return .append(below: key, write)
        case .create: return .create(key, write)
        case .update: return .update(key, write)
        case .compareAndSwap: return .compareAndSwap(key, comparison, write)
        case .compareAndDelete: return .compareAndDelete(key, comparison)
        case .delete: return .delete(key, directory: parameters.directory, recursive: parameters.recursive)
        case .get, .expire: return nil
        }
    }

    /// Returns the headers of a successful response. regdns does not use Raft, so the Raft values are placeholders.
    private func fields(index: Int64) -> [(HeaderName, String)] {
        let text = String(index)
        return [clusterID, (.etcdIndex, text), (.raftIndex, text), (.raftTerm, "1")]
    }

    private var clusterID: (HeaderName, String) { (.etcdClusterID, keyspace.clusterIDText) }
}

extension KeyspaceEvent.Action {
    /// Whether `noValueOnSuccess` applies to this action and omits the nodes from the response.
    fileprivate var writesValue: Bool {
        switch self {
        case .set, .create, .update, .compareAndSwap: true
        case .get, .delete, .compareAndDelete, .expire: false
        }
    }
}

extension HeaderName {
    static let etcdClusterID = HeaderName("X-Etcd-Cluster-Id")
    fileprivate static let etcdIndex = HeaderName("X-Etcd-Index")
    fileprivate static let raftIndex = HeaderName("X-Raft-Index")
    fileprivate static let raftTerm = HeaderName("X-Raft-Term")
}
