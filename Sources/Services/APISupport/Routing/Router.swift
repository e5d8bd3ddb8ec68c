package import HTTPServer
package import Logging
import NIOCore
import RegistryStore

/// Routes each request to its operation. It checks the path, method, HTTPS, content type, credentials and quota in that
/// order, before the body is read.
///
/// It is a class so that deferred handlers capture one reference instead of all its properties.
package final class Router: HTTPResponder {
    private let routes: RouteTable<Operation>
    private let dialect: any APIDialect
    private let authenticator: any Authenticator
    private let rules: RequestRules
    private let counters: HTTPCounters
    private let warnings: WarningLimiter
    private let rejections: RejectionLog
    private let tracer: (any RequestTracer)?
    private let logger: Logger

    /// The size up to which a body is parsed on an event loop.
    private static let maxShortBodyBytes: Int = 4_096

    /// - Parameters:
    ///   - dialect: The dialect for unmatched requests and for operations without their own.
    ///   - tracer: Nil disables tracing.
    package init(
        routes: RouteTable<Operation>, dialect: any APIDialect, authenticator: any Authenticator,
        rules: RequestRules = RequestRules(), counters: HTTPCounters, warnings: WarningLimiter,
        tracer: (any RequestTracer)? = nil, logger: Logger
    ) {
        self.routes = routes
        self.dialect = dialect
        self.authenticator = authenticator
        self.rules = rules
        self.counters = counters
        self.warnings = warnings
        rejections = RejectionLog(logger: logger)
        self.tracer = tracer
        self.logger = logger
    }

    package func credentials(of call: HTTPCall) -> Credentials {
        if case .found(let operation, let parameters) = routes.match(call) {
            let credentials = (operation.dialect ?? dialect).credentials(of: call, parameters)
            if credentials != .none, credentials != .malformed { return credentials }
        }
        return .authorization(in: call.headers)
    }

    /// Decides from the request head whether to respond immediately or to read the body and run the operation.
    package func plan(_ head: HTTPCall) -> HTTPPlan {
        let start = RequestStart(trace: tracer?.begin(head), generation: rules.openRequests?.generation)
        switch routes.match(head) {
        case .found(let operation, let parameters):
            return plan(operation, parameters, head, start)
        case .methodNotAllowed(let allowed, let other):
            // Use the dialect of the API that owns the path.
            let rejection = RequestRejection.wrongMethod(allowed: allowed)
            return .respond(reject(rejection, of: head, "MethodNotAllowed", start, other.dialect))
        case .malformed:
            return .respond(reject(.malformedPath, of: head, "MalformedPath", start))
        case .notFound:
            return .respond(reject(.noRoute, of: head, "NotFound", start))
        }
    }

    private func plan(
        _ operation: Operation, _ parameters: PathParameters, _ head: HTTPCall, _ start: RequestStart
    ) -> HTTPPlan {
        if let redirection = rules.redirection(of: head, to: operation) {
            return .respond(finish(.success(redirection), head, operation, start))
        }
        let operators = operation.needsOperator(for: head) ? rules.operators : nil
        guard operation.access == .tenant || operators != nil else {
            return plan(operation, for: .default, parameters, start)
        }
        let dialect = operation.dialect ?? dialect
        if case .known = head.bodyLength, !dialect.accepts(contentType: head.headers[.contentType]) {
            return .respond(reject(.contentType, of: head, operation, start))
        }
        let reusesAuthorization = operators == nil && !operation.admitsOperators && dialect.usesOnlyBearerTokens
        if reusesAuthorization, let last = head.origin.acceptedAuthorization.subject(of: head.headers) as? Remembered {
            return plan(operation, after: last.verdict, parameters, head, start, .tenant)
        }
        let credentials = dialect.credentials(of: head, parameters)
        if credentials == .malformed { return .respond(reject(.malformedCredentials, of: head, operation, start)) }
        if let operators {
            if let rejection = operators.rejection(of: credentials, head) {
                return .respond(reject(rejection, of: head, operation, start))
            }
            return plan(operation, for: .default, parameters, start)
        }
        let visibility = operation.admitsOperators ? rules.visibility(of: credentials, head) : .tenant
        if visibility == .all {
            guard head.headers[NamespaceHeader.name] == nil else {
                let error = NamespaceHeader.unsupported("use the ns query parameter")
                return .respond(reject(.namespaceRejected(error), of: head, operation, start))
            }
            return plan(operation, for: .default, parameters, start, visibility)
        }
        switch authenticator.authenticate(credentials) {
        case .now(let verdict):
            if reusesAuthorization, verdict.isTenant, let revalidator = authenticator.revalidator(for: credentials) {
                head.origin.acceptedAuthorization.remember(head.headers, as: Remembered(verdict), while: revalidator)
            }
            return plan(operation, after: verdict, parameters, head, start, visibility)
        case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait):
            // Read the body in the meantime: it is small, and verification may be slow.
            return .read { [self] call in
                let validity = rules.openRequests?.validity(credentials)
                let response: @Sendable () async -> HTTPResponse = { [self] in
                    let verdict = await wait()
                    let start = start.identified(by: verdict)
                    switch namespace(verdict, call) {
                    case .success(let namespace):
                        let invocation = Invocation(
                            call: call, namespace: namespace, parameters: parameters, visibility: visibility)
                        switch run(operation, invocation, start, validity) {
                        case .now(let response): return response
                        case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): return await wait()
                        }
                    case .failure(let error): return reject(error.rejection, of: call, operation, start)
                    }
                }
                return operation.cancelsOnDisconnect ? .cancelOnDisconnect(response) : .later(response)
            }
        }
    }

    private func plan(
        _ operation: Operation, after verdict: AuthenticationVerdict, _ parameters: PathParameters, _ head: HTTPCall,
        _ start: RequestStart, _ visibility: Invocation.Visibility
    ) -> HTTPPlan {
        switch namespace(verdict, head) {
        case .success(let namespace):
            plan(operation, for: namespace, parameters, start.identified(by: verdict), visibility)
        case .failure(let error): .respond(reject(error.rejection, of: head, operation, start))
        }
    }

    private func plan(
        _ operation: Operation, for namespace: Namespace, _ parameters: PathParameters, _ start: RequestStart,
        _ visibility: Invocation.Visibility = .tenant
    ) -> HTTPPlan {
        .read { [self] call in
            run(
                operation, Invocation(call: call, namespace: namespace, parameters: parameters, visibility: visibility),
                start)
        }
    }

    /// What a connection remembers about its last accepted token.
    private final class Remembered: Sendable {
        let verdict: AuthenticationVerdict
        init(_ verdict: AuthenticationVerdict) { self.verdict = verdict }
    }

    /// Wraps a rejection, so that it can be the failure of a `Result`.
    private struct RejectionError: Error { let rejection: RequestRejection }

    /// Returns the namespace that the request acts for, after checking `NamespaceHeader` and the tenant's quota.
    private func namespace(_ verdict: AuthenticationVerdict, _ call: HTTPCall) -> Result<Namespace, RejectionError> {
        switch verdict {
        case .accepted(let identity):
            // The routes of this port cannot be limited to a user's key prefixes.
            if identity.scope?.isUser == true { return .failure(RejectionError(rejection: .refusedCredentials)) }
            let namespace: Namespace
            do throws(APIError) {
                // Operators do not use up a tenant's request quota.
                guard let own = identity.namespace else {
                    return .success(try NamespaceHeader.value(in: call.headers) ?? .default)
                }
                try NamespaceHeader.check(call.headers, matches: own)
                namespace = own
            } catch {
                return .failure(RejectionError(rejection: .namespaceRejected(error)))
            }
            guard let quota = rules.quota, !quota.admits(namespace) else { return .success(namespace) }
            return .failure(RejectionError(rejection: .quotaExceeded(retryAfterSeconds: 1)))
        case .missing: return .failure(RejectionError(rejection: .noCredentials))
        case .refused, .notRecognised: return .failure(RejectionError(rejection: .refusedCredentials))
        case .unavailable: return .failure(RejectionError(rejection: .issuerUnavailable))
        }
    }

    /// - Parameter validity: For a password, its validity from before the check, during which the user may change.
    private func run(
        _ operation: Operation, _ invocation: Invocation, _ start: RequestStart, _ validity: CredentialValidity? = nil
    ) -> Deferred<HTTPResponse> {
        guard start.generation == rules.openRequests?.generation else {
            // The secrets were reloaded while the body arrived.
            return plan(invocation.call).response(to: invocation.call)
        }
        if let gap = operation.gap(blocking: invocation.call, in: rules.completeness) {
            guard gap != .loading else { return .now(reject(.notReady, of: invocation.call, operation, start)) }
            return .now(finish(.failure(APIError(gap)), invocation.call, operation, start))
        }
        let namespace = invocation.namespace
        var begun: Deferred<Operation.Outcome> = attributed(
            start.withTrace { begin(operation, invocation, start.identity?.scope) }, operation, invocation, start)
        if let readService = operation.readService, let observer = rules.serviceReads,
            start.identity?.scope?.isSitePeer != true, let service = readService.name(invocation)
        {
            let read = ServiceRead(
                service: service, isAlias: readService.isAlias, namespace: namespace, subject: start.identity?.subject,
                call: invocation.call)
            begun = observer.observing(begun, of: read)
        }
        return switch revocable(begun, operation, invocation, validity) {
        case .now(let outcome): .now(finish(outcome, invocation.call, operation, start, namespace))
        case .later(let wait):
            startedIfShort(operation, invocation.call, start) { [self] in
                finish(await start.withTrace(wait), invocation.call, operation, start, namespace)
            }
        case .longPoll(let wait):
            .longPoll { [self] in
                finish(await start.withTrace(wait), invocation.call, operation, start, namespace)
            }
        case .cancelOnDisconnect(let wait):
            .cancelOnDisconnect { [self] in
                finish(await start.withTrace(wait), invocation.call, operation, start, namespace)
            }
        }
    }

    /// Starts a small write on the event loop if it is unlikely to wait, and defers all other work to a task. Checking
    /// a token's scope can take a scan, so those requests are deferred too.
    private func startedIfShort(
        _ operation: Operation, _ call: HTTPCall, _ start: RequestStart,
        _ work: @escaping @Sendable () async -> HTTPResponse
    ) -> Deferred<HTTPResponse> {
        let isShort: Bool =
            operation.isShortWrite && call.body.count <= Self.maxShortBodyBytes && start.identity?.scope == nil
            && rules.canWriteNow()
        return isShort ? Deferred.later(work).startedImmediately() : .later(work)
    }

    /// Names the request as the author of its writes. Those wait for the store, so only deferred work makes any.
    private func attributed(
        _ result: Deferred<Operation.Outcome>, _ operation: Operation, _ invocation: Invocation, _ start: RequestStart
    ) -> Deferred<Operation.Outcome> {
        if case .now = result { return result }
        guard invocation.call.method != .get else { return result }
        let identity: Identity? = invocation.visibility == .all ? .operator : start.identity
        let author = WriteAuthor(
            api: (operation.dialect ?? dialect).apiName, client: invocation.call.client, subject: identity?.subject,
            ticket: invocation.call.headers[WriteAuthor.ticketHeader])
        return result.attributed(to: author)
    }

    /// Calls the handler, within the token's scope if it has one.
    private func begin(
        _ operation: Operation, _ invocation: Invocation, _ scope: TokenScope?
    ) -> Deferred<Operation.Outcome> {
        guard let scope else { return operation.handler(invocation) }
        if !scope.isReadOnly, let response = operation.scopedFastPath?(invocation, scope) {
            return .now(.success(response))
        }
        let denial: RegistryError
        if scope.isSitePeer {
            guard operation.scopedTokens != .sitePeers else { return operation.handler(invocation) }
            denial = .sitePeerToken
        } else if operation.scopedTokens != .rejected, operation.scopedTokens != .sitePeers,
            let access = rules.scopedAccess?(scope, invocation.namespace)
        {
            guard scope.isReadOnly, invocation.call.method != .get, operation.scopedTokens == .admitted
            else { return access.run { operation.handler(invocation) } }
            denial = .readOnlyToken
        } else {
            denial = .needsUnscopedToken("this route")
        }
        return .now(.failure(APIError(denial, failing: APIError.permissionDenied)))
    }

    /// Makes a request that waits or streams end when its credentials expire or are revoked.
    private func revocable(
        _ result: Deferred<Operation.Outcome>, _ operation: Operation, _ invocation: Invocation,
        _ validity: CredentialValidity?
    ) -> Deferred<Operation.Outcome> {
        if case .now(.success(let response)) = result, case .bytes = response.body { return result }
        guard let requests = rules.openRequests, rules.checksCredentials(of: invocation.call, to: operation) else {
            return result
        }
        let dialect = operation.dialect ?? dialect
        return requests.guarding(result, method: invocation.call.method) {
            dialect.error(for: .refusedCredentials)
        } validity: {
            validity ?? requests.validity(dialect.credentials(of: invocation.call, invocation.parameters))
        }
    }

    // MARK: Finishing responses

    /// Converts an outcome to a response in the operation's dialect, and records it in the metrics, log and trace.
    private func finish(
        _ outcome: Operation.Outcome, _ call: HTTPCall, _ operation: Operation, _ start: RequestStart,
        _ namespace: Namespace? = nil
    ) -> HTTPResponse {
        let dialect = operation.dialect ?? dialect
        var response: HTTPResponse
        do throws(APIError) {
            let success = try operation.withholding(outcome, of: call, in: rules.completeness).get()
            response = try ResponseMeter.decoded(success, for: call)
        } catch {
            response = dialect.response(for: error)
            rejections.record(error, of: call, operation: operation, in: namespace)
        }
        dialect.complete(&response, to: call)
        // Lets a client distinguish this server from an older one that ignores the header.
        if let namespace, call.headers[NamespaceHeader.name] != nil {
            response.headers[NamespaceHeader.name] = namespace.tenant
        }
        record(operation.name, response, call, start, namespace)
        return response
    }

    private func reject(
        _ rejection: RequestRejection, of call: HTTPCall, _ operation: Operation, _ start: RequestStart
    ) -> HTTPResponse {
        finish(.failure((operation.dialect ?? dialect).error(for: rejection)), call, operation, start)
    }

    /// Returns the error response for a request that matched no operation.
    private func reject(
        _ rejection: RequestRejection, of call: HTTPCall, _ name: String, _ start: RequestStart,
        _ ownDialect: (any APIDialect)? = nil
    ) -> HTTPResponse {
        let dialect = ownDialect ?? dialect
        var response = dialect.response(for: dialect.error(for: rejection))
        dialect.complete(&response, to: call)
        record(name, response, call, start)
        return response
    }

    package func errorResponse(to rejection: RequestRejection, of call: HTTPCall?) -> HTTPResponse? {
        switch rejection {
        case .tooManyConnections:
            warnings.warn(logger, "connections", "HTTP connection rejected: connection limit or --memory-limit reached")
        case .bodyTooLong(let limit):
            warnings.warn(logger, "body", "HTTP request rejected: body exceeds \(limit) bytes")
        case .noMemory(let byteCount):
            warnings.warn(
                logger, "answers", "HTTP request rejected: --memory-limit has no room for \(byteCount) more bytes")
        case .foreignHost:
            // The redirect to HTTPS reveals nothing, and the client may send its token only once it is encrypted.
            if let call, case .found(let operation, _) = routes.match(call),
                let redirection = rules.redirection(of: call, to: operation)
            {
                return finish(.success(redirection), call, operation, RequestStart(trace: nil))
            }
        default: break
        }
        return reject(rejection, of: call ?? HTTPCall(method: .get, target: "/"), "Refused", RequestStart(trace: nil))
    }

    /// Records metrics, the trace and a debug-level access log line. The query is never logged, because it may contain
    /// a token.
    private func record(
        _ operation: String, _ response: HTTPResponse, _ call: HTTPCall, _ start: RequestStart,
        _ namespace: Namespace? = nil
    ) {
        let elapsed = NIODeadline.now() - start.time
        counters.recordResponse(
            operation: operation, status: response.status.code, seconds: Double(elapsed.nanoseconds) * 1e-9)
        start.withTrace {
            logger.debug(
                "HTTP request",
                metadata: [
                    "client": "\(call.client ?? "-")", "method": "\(operation)", "verb": "\(call.method)",
                    "returncode": "\(response.status.code)", "byteswritten": "\(response.bytes.count)",
                    "elapsedtime": "\(Duration(elapsed))", "sd-request-id": "\(response.headers[.requestID] ?? "-")",
                    "error": "\(response.headers[.errorDetail] ?? "")", "subject": "\(start.identity?.subject ?? "-")",
                ])
        }
        guard let trace = start.trace, trace.isSampled else { return }
        tracer?.end(
            TracedRequest(
                trace: trace, operation: operation, method: "\(call.method)", client: call.client,
                namespace: namespace.map { "\($0)" }, status: Int(response.status.code),
                error: response.headers[.errorDetail], duration: Duration(elapsed)))
    }
}
