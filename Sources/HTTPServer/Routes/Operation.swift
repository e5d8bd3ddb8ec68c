package import RegistryStore

/// A call that was routed and authenticated.
package struct Invocation: Sendable {
    /// What whoever asks may see beside what is in his namespace. Told to operations that are `alsoForOperators`.
    package enum Sight: Sendable {
        case tenant
        /// What concerns all tenants, too: members, sources, figures.
        case server
        /// That, and what all tenants have. It comes with the operators' token, which is for no namespace.
        case all
    }

    package let call: HTTPCall
    package let namespace: Namespace
    package let parameters: PathParameters
    package let sight: Sight

    package init(
        call: HTTPCall, namespace: Namespace, parameters: PathParameters = PathParameters(), sight: Sight = .tenant
    ) {
        self.call = call
        self.namespace = namespace
        self.parameters = parameters
        self.sight = sight
    }
}

/// What a route leads to.
///
/// A class, as each request hands its operation on several times.
package final class Operation: Sendable {
    package enum Access: Sendable {
        /// Nobody is asked who they are (`/`, `/uptime`, health, metrics).
        case open
        /// The credentials decide the namespace; a body must be of a type that the door takes.
        case tenant
    }

    package typealias Outcome = Result<HTTPAnswer, APIError>

    /// Name in metrics and the log: Register, Renew, ListInstances, …
    package let name: String
    package let access: Access
    /// Whether it concerns all tenants, so that where there are several only operators may ask (`Operators`). Where
    /// there is one, `access` counts.
    package var isForOperators: Bool { traits.isForOperators }
    /// Whether operators get in beside tenants (`Invocation.Sight`).
    var admitsOperators: Bool { traits.admitsOperators }
    /// Whether it is rejected with 503 until the node has loaded its initial state.
    package var needsState: Bool { access == .tenant && !traits.isOperational }
    /// How its door speaks; nil: as the listener does.
    let manners: (any DoorManners)?
    let answer: @Sendable (Invocation) -> Answering<Outcome>
    /// Whether nobody needs its answers when the client has gone.
    var isUnlessGone: Bool { traits.isUnlessGone }
    private let traits: Traits

    /// The properties that the modifiers below change.
    private struct Traits {
        var isForOperators = false
        var operatorCondition: (@Sendable (HTTPCall) -> Bool)?
        var admitsOperators = false
        var isUnlessGone = false
        var isOperational = false
    }

    /// - Parameter answer: called on the event loop of the connection, where nothing may be waited for.
    package convenience init(
        _ name: String, access: Access, manners: (any DoorManners)? = nil,
        answer: @escaping @Sendable (Invocation) -> Answering<Outcome>
    ) {
        self.init(name, access, Traits(), manners, answer)
    }

    private init(
        _ name: String, _ access: Access, _ traits: Traits, _ manners: (any DoorManners)?,
        _ answer: @escaping @Sendable (Invocation) -> Answering<Outcome>
    ) {
        self.name = name
        self.access = access
        self.traits = traits
        self.manners = manners
        self.answer = answer
    }

    private func with(
        answer: (@Sendable (Invocation) -> Answering<Outcome>)? = nil, _ change: (inout Traits) -> Void
    ) -> Operation {
        var traits = traits
        change(&traits)
        return Operation(name, access, traits, manners, answer ?? self.answer)
    }

    /// Whether only operators may make this request.
    func needsOperator(for call: HTTPCall) -> Bool { traits.isForOperators || traits.operatorCondition?(call) == true }

    /// The same as one that concerns all tenants.
    package var forOperators: Operation { with { $0.isForOperators = true } }

    /// Restricts some requests to operators. An operation that interprets the path itself must use this instead of a
    /// separate route, so that authorization sees the same path as the handler.
    package func forOperators(if condition: @escaping @Sendable (HTTPCall) -> Bool) -> Operation {
        with { $0.operatorCondition = condition }
    }

    /// The same for tenants and operators, who see more of it.
    package var alsoForOperators: Operation { with { $0.admitsOperators = true } }

    /// Marks an operation that reports on or controls the node, so that it also runs while the initial state loads.
    package var operational: Operation { with { $0.isOperational = true } }

    /// The same, ended when its client has gone: for what only reads and may take long.
    package var unlessGone: Operation {
        let cancellable: @Sendable (Invocation) -> Answering<Outcome> = { [answer] invocation in
            switch answer(invocation) {
            case .later(let wait): .unlessGone(wait)
            case let other: other
            }
        }
        return with(answer: cancellable) { $0.isUnlessGone = true }
    }

    /// The same but for calls that `other` answers, which is asked first and has nothing to wait for.
    package func unless(_ other: @escaping @Sendable (Invocation) -> HTTPAnswer?) -> Operation {
        Operation(name, access, traits, manners) { [answer] invocation in
            other(invocation).map { .now(.success($0)) } ?? answer(invocation)
        }
    }

    /// One whose answers are made by a task.
    ///
    /// - Parameter atOnce: gives the answer when nothing has to be waited for, without a task; nil: `handle` has to.
    package convenience init(
        _ name: String, access: Access, manners: (any DoorManners)? = nil,
        atOnce: @escaping @Sendable (Invocation) throws(APIError) -> HTTPAnswer? = { _ in nil },
        handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPAnswer
    ) {
        self.init(name, access: access, manners: manners) { invocation in
            do throws(APIError) {
                if let answer = try atOnce(invocation) { return .now(.success(answer)) }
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
