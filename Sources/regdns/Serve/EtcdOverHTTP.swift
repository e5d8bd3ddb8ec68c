import EtcdAPI
import HTTPServer
import RegistryStore
import Synchronization

/// The etcd door on the HTTP port, beside the admin API: each request sees the keys of its own tenant.
extension EtcdTenants {
    /// - Parameter looksAtTokens: whether credentials decide whose keys a request sees.
    func addRoutes(to routes: inout RouteTable<Operation>, looksAtTokens: Bool) {
        let manners = EtcdManners(looksAtTokens: looksAtTokens)
        let operation = Operation("Etcd", access: .tenant, manners: manners) { invocation in
            // By a task, also what need not wait: on the event loops of this port nothing waits for the store.
            .whileThere { .success(await self.answer(to: invocation.call, of: invocation.namespace)) }
        }
        // The handler checks the initial load itself, because it knows which paths are keys.
        let route = operation.operational.forOperators { EtcdHTTPHandler.needsOperator($0) }
        for path in ["/v2", "/v2/{path...}", "/version", "/health"] { routes.add(nil, path, route) }
    }
}

/// What etcd's clients know of answers that the door does not give itself.
private struct EtcdManners: DoorManners {
    /// An etcd that knows no users looks at no credentials.
    let looksAtTokens: Bool

    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        guard looksAtTokens else { return .none }
        let password = Credentials.basic(in: call.headers)
        return password == .malformed ? Credentials.bearer(in: call.headers) : password
    }

    func takes(contentType: String?) -> Bool { true }

    func error(for fault: RequestFault) -> APIError {
        switch fault {
        case .issuerAway: APIError(.serviceUnavailable, "etcdserver: request timed out", detail: "")
        case .operatorsOnly: APIError(.forbidden, "Insufficient credentials", detail: "")
        case .namespaceRejected(let error): APIError(error.status, "\(error.message): \(error.detail)", detail: "")
        case .quotaUsedUp(let seconds):
            APIError(.tooManyRequests, "Too many requests", detail: "", retryAfterSeconds: seconds)
        default: APIError(.unauthorized, "Insufficient credentials", detail: "")
        }
    }

    func answer(to error: APIError) -> HTTPAnswer {
        var answer = HTTPAnswer.json(error.status) { $0.member("message", error.message) }
        if let seconds = error.retryAfterSeconds { answer.headers[.retryAfter] = "\(seconds)" }
        return answer
    }

    func complete(_ answer: inout HTTPAnswer, to call: HTTPCall) {}
}

/// Where the etcd port listens, once it does.
final class ListeningAddresses: Sendable {
    private let state = Mutex<[EtcdAddress]>([])

    var addresses: [EtcdAddress] { state.withLock { $0 } }

    func set(_ addresses: [EtcdAddress]) { state.withLock { $0 = addresses } }
}
