package import HTTPServer
package import RegistryStore

/// A routed and authenticated request.
package struct Invocation: Sendable {
    /// What the caller may see besides its own namespace. Set only for operations marked `alsoForOperators`.
    package enum Visibility: Sendable {
        case tenant
        /// Also server-wide data: members, sources and statistics.
        case server
        /// Also the data of all tenants. Granted by the operator token, which belongs to no namespace.
        case all
    }

    package let call: HTTPCall
    package let namespace: Namespace
    package let parameters: PathParameters
    package let visibility: Visibility

    package init(
        call: HTTPCall, namespace: Namespace, parameters: PathParameters = PathParameters(),
        visibility: Visibility = .tenant
    ) {
        self.call = call
        self.namespace = namespace
        self.parameters = parameters
        self.visibility = visibility
    }
}

/// A route's handler and its access rules.
///
/// It is a class because each request passes it around several times.
package final class Operation: Sendable {
    package enum Access: Sendable {
        /// No authentication is required, as for `/`, `/uptime` and the health checks.
        case open
        /// The credentials determine the namespace, and a body must have a content type that the API accepts.
        case tenant
    }

    package typealias Outcome = Result<HTTPResponse, APIError>

    /// Handles a request with a scoped token that may write. Returns nil to let the handler decide.
    package typealias ScopedFastPath = @Sendable (Invocation, TokenScope) -> HTTPResponse?

    /// Returns the service whose instances a request reads, or nil if it reads no single service.
    package typealias ReadService = @Sendable (Invocation) -> String?

    /// Which requests with a scoped token reach the handler.
    ///
    /// Before you admit them, make sure that the handler writes only through the `ScopedWriter`, and that it returns
    /// neither plain keys nor check definitions without consulting `ScopedAccess`.
    package enum ScopedTokens: Sendable {
        case rejected
        /// All, except that a read-only token may only use GET.
        case admitted
        /// All. The handler rejects the writes of a read-only token.
        case admittedWithAnyMethod
        /// Only those of other sites, which no other case admits.
        case sitePeers
    }

    /// The name used in metrics and logs, such as `Register` or `ListInstances`.
    package let name: String
    package let access: Access
    /// Whether the operation affects all tenants, so that a multi-tenant server restricts it to `Operators`. On a
    /// single-tenant server, `access` applies.
    package var isForOperators: Bool { traits.isForOperators }
    /// Whether operators may call it as well as tenants (see `Invocation.Visibility`).
    var admitsOperators: Bool { traits.admitsOperators }
    /// Whether it is rejected with 503 until the node has loaded its initial state.
    package var needsState: Bool { access == .tenant && !traits.isOperational }
    /// What it reads, which decides whether it runs on an incomplete node.
    var reads: Reads { traits.reads }
    /// The API's dialect, or nil to use the router's.
    let dialect: (any APIDialect)?
    let handler: @Sendable (Invocation) -> Deferred<Outcome>
    /// Whether the handler is cancelled when the client disconnects.
    var cancelsOnDisconnect: Bool { traits.cancelsOnDisconnect }
    package var scopedTokens: ScopedTokens { traits.scopedTokens }
    /// Set if the operation registers an instance or a check, so that its errors are logged.
    var registeredService: RejectionLog.ServiceName? { traits.registeredService }
    /// Set if requests count as lookups of a service.
    var readService: (name: ReadService, isAlias: Bool)? { traits.readService }
    /// Whether the handler may start on an event loop.
    var isShortWrite: Bool { traits.isShortWrite }
    var scopedFastPath: ScopedFastPath? { traits.scopedFastPath }
    private let traits: Traits

    /// The properties that the modifiers below change.
    private struct Traits {
        var isForOperators = false
        var operatorCondition: (@Sendable (HTTPCall) -> Bool)?
        var admitsOperators = false
        var cancelsOnDisconnect = false
        var isOperational = false
        var isShortWrite = false
        var reads = Reads.byMethod
        var mayDeny: (@Sendable (HTTPCall) -> Bool)?
        var scopedTokens = ScopedTokens.rejected
        var scopedFastPath: ScopedFastPath?
        var registeredService: RejectionLog.ServiceName?
        var readService: (name: ReadService, isAlias: Bool)?
    }

    /// - Parameter handler: The handler. It is called on the connection's event loop and must not block.
    package convenience init(
        _ name: String, access: Access, dialect: (any APIDialect)? = nil,
        handler: @escaping @Sendable (Invocation) -> Deferred<Outcome>
    ) {
        self.init(name, access, Traits(), dialect, handler)
    }

    private init(
        _ name: String, _ access: Access, _ traits: Traits, _ dialect: (any APIDialect)?,
        _ handler: @escaping @Sendable (Invocation) -> Deferred<Outcome>
    ) {
        self.name = name
        self.access = access
        self.traits = traits
        self.dialect = dialect
        self.handler = handler
    }

    private func with(
        handler: (@Sendable (Invocation) -> Deferred<Outcome>)? = nil, _ change: (inout Traits) -> Void
    ) -> Operation {
        var traits = traits
        change(&traits)
        return Operation(name, access, traits, dialect, handler ?? self.handler)
    }

    /// Whether only operators may make this request.
    func needsOperator(for call: HTTPCall) -> Bool { traits.isForOperators || traits.operatorCondition?(call) == true }

    /// A copy of this operation that is restricted to operators.
    package var forOperators: Operation { with { $0.isForOperators = true } }

    /// Restricts some requests to operators. An operation that interprets the path itself must use this instead of a
    /// separate route, so that authorization sees the same path as the handler.
    package func forOperators(if condition: @escaping @Sendable (HTTPCall) -> Bool) -> Operation {
        with { $0.operatorCondition = condition }
    }

    /// A copy of this operation that also admits operators, with wider visibility.
    package var alsoForOperators: Operation { with { $0.admitsOperators = true } }

    /// Marks an operation that reports on or controls the node, so that it also runs while the initial state loads.
    package var operational: Operation { with { $0.isOperational = true } }

    var shortWrite: Operation { with { $0.isShortWrite = true } }

    /// A copy of this operation that scoped tokens may call.
    package var alsoForScopedTokens: Operation { with(scopedTokens: .admitted) }

    package func with(scopedTokens: ScopedTokens) -> Operation { with { $0.scopedTokens = scopedTokens } }

    /// A copy of this operation whose errors are logged as rejected registrations.
    func registering(_ service: RejectionLog.ServiceName) -> Operation { with { $0.registeredService = service } }

    func readingService(_ service: @escaping ReadService, isAlias: Bool) -> Operation {
        with { $0.readService = (service, isAlias) }
    }

    /// A copy of this operation with a fast path that checks the scope itself, without `ScopedAccess`.
    package func withScopedFastPath(_ path: @escaping ScopedFastPath) -> Operation { with { $0.scopedFastPath = path } }

    /// A copy of this operation that declares what it reads.
    package func reading(_ reads: Reads) -> Operation { with { $0.reads = reads } }

    /// Whether the response to this request may be a 404 or an empty list before the node has synced with a peer.
    func mayDeny(_ call: HTTPCall) -> Bool { traits.mayDeny?(call) == true }
    func mayDeny(where condition: @escaping @Sendable (HTTPCall) -> Bool) -> Operation {
        with { $0.mayDeny = condition }
    }

    /// A copy of this operation that is cancelled when the client disconnects. Use it for slow, read-only operations.
    package var cancelOnDisconnect: Operation {
        let cancellable: @Sendable (Invocation) -> Deferred<Outcome> = { [handler] invocation in
            switch handler(invocation) {
            case .later(let wait): .cancelOnDisconnect(wait)
            case let other: other
            }
        }
        return with(handler: cancellable) { $0.cancelsOnDisconnect = true }
    }

    /// Creates an operation with an asynchronous handler.
    ///
    /// - Parameter fastPath: A synchronous fast path that avoids starting a task. If it returns nil, `handle` runs.
    package convenience init(
        _ name: String, access: Access, dialect: (any APIDialect)? = nil,
        fastPath: @escaping @Sendable (Invocation) throws(APIError) -> HTTPResponse? = { _ in nil },
        handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
    ) {
        self.init(name, access: access, dialect: dialect) { invocation in
            do throws(APIError) {
                if let response = try fastPath(invocation) { return .now(.success(response)) }
            } catch {
                return .now(.failure(error))
            }
            return .later {
                do throws(APIError) {
                    return .success(try await handle(invocation))
                } catch {
                    return .failure(error)
                }
            }
        }
    }
}
