import EtcdMessages
import GRPC
import NIOCore
import RegistryStore
import SwiftProtobuf
import Synchronization

/// The connection to the etcd cluster and its auth token. `Follower`, which mirrors the cluster, opens it, and the
/// writer and lease tasks share it.
final class ClusterConnection: Sendable {
    private struct State {
        var client: GRPCClient?
        var token: String?
        /// The token renewal in progress, if any.
        var renewal: Task<Result<Void, GRPCStatus>, Never>?
        /// Why there is no connection.
        var problem = "not connected yet"

        func connected() throws(GRPCStatus) -> GRPCClient {
            guard let client else { throw GRPCStatus(.unavailable, "no connection to the etcd cluster: \(problem)") }
            return client
        }
    }

    private let configuration: EtcdStoreConfiguration
    private let state = Mutex(State())
    let contactTime: ContactTime

    init(_ configuration: EtcdStoreConfiguration, clock: RegistryClock = .system) {
        self.configuration = configuration
        contactTime = ContactTime(callDeadline: configuration.writeDeadline, clock: clock)
    }

    var isConnected: Bool { state.withLock { $0.client != nil } }

    // MARK: Lifecycle

    /// Connects to an endpoint and authenticates.
    func connect(to endpoint: EtcdStoreConfiguration.Endpoint) async throws(GRPCStatus) {
        let client = try await GRPCClient.connect(
            host: endpoint.host, port: endpoint.port, configuration: configuration.client(for: endpoint))
        do throws(GRPCStatus) {
            try await authenticate(client)
        } catch {
            await client.close()
            throw GRPCStatus(error.code, "\(endpoint): \(error.message)")
        }
        let old = state.withLock { state in
            let old = state.client
            state.client = client
            return old
        }
        await old?.close()
    }

    /// Detaches and returns the client so that no new call uses it. The caller closes it, which fails in-flight calls
    /// with `Unavailable`.
    func release(_ problem: String) -> GRPCClient? {
        state.withLock { state in
            state.problem = problem
            return state.client.take()
        }
    }

    func forgetToken() { state.withLock { $0.token = nil } }

    private func authenticate(_ client: GRPCClient) async throws(GRPCStatus) {
        guard let credentials = configuration.credentials else { return }
        var request = EtcdAuthenticateRequest()
        request.name = credentials.user
        request.password = credentials.password
        let response: EtcdAuthenticateResponse
        do throws(GRPCStatus) {
            response = try await Self.call(
                client, "/etcdserverpb.Auth/Authenticate", request, metadata: [], timeout: configuration.writeDeadline)
        } catch {
            // Authentication is disabled on the cluster. Continue without a token, as etcdctl does.
            if error.code == .failedPrecondition { return forgetToken() }
            throw error
        }
        state.withLock { $0.token = response.token }
    }

    // MARK: Tokens

    /// Whether a call was rejected because of its token, and there are credentials to get a new one.
    func shouldRenewToken(_ status: GRPCStatus) -> Bool {
        configuration.credentials != nil && FollowerCore.isAboutAuthentication(status)
    }

    /// Authenticates again to replace a rejected token. Concurrent callers share one request, because all calls lose
    /// the token together and etcd checks passwords slowly.
    func renewToken(refused: String?) async throws(GRPCStatus) {
        let renewal = try state.withLock { state throws(GRPCStatus) -> Task<Result<Void, GRPCStatus>, Never>? in
            guard state.token == nil || state.token == refused else { return nil }
            if let renewal = state.renewal { return renewal }
            let client = try state.connected()
            let renewal = Task { await self.renewToken(over: client) }
            state.renewal = renewal
            return renewal
        }
        try await renewal?.value.get()
    }

    private func renewToken(over client: GRPCClient) async -> Result<Void, GRPCStatus> {
        defer { state.withLock { $0.renewal = nil } }
        do throws(GRPCStatus) {
            return .success(try await authenticate(client))
        } catch {
            return .failure(error)
        }
    }

    // MARK: Calls

    /// Returns the metadata for a call. With `hasleader`, a member that has no leader fails the call immediately
    /// instead of hanging.
    private static func metadata(_ token: String?, needsLeader: Bool = true) -> [(String, String)] {
        (needsLeader ? [("hasleader", "true")] : []) + (token.map { [("token", $0)] } ?? [])
    }

    /// Makes a unary call. If the token is rejected, retries once with a new one, which is safe because the call was
    /// not executed.
    ///
    /// - Parameter needsLeader: False for calls that a member can serve without a quorum.
    func call<Request: Message & Sendable, Answer: Message & Sendable>(
        _ path: String, _ request: Request, timeout: Duration, needsLeader: Bool = true
    ) async throws(GRPCStatus) -> Answer {
        let (client, token) = try access()
        do throws(GRPCStatus) {
            let answer: Answer = try await Self.call(
                client, path, request, metadata: Self.metadata(token, needsLeader: needsLeader), timeout: timeout)
            if needsLeader { contactTime.noteResponse() }
            return answer
        } catch {
            guard shouldRenewToken(error) else { throw error }
            try await renewToken(refused: token)
            return try await Self.call(
                client, path, request, metadata: Self.metadata(try access().token, needsLeader: needsLeader),
                timeout: timeout)
        }
    }

    /// Opens a bidirectional stream.
    func stream(_ path: String) throws(GRPCStatus) -> AuthorizedStream {
        let (client, token) = try access()
        return AuthorizedStream(call: client.stream(path, metadata: Self.metadata(token)), token: token)
    }

    private func access() throws(GRPCStatus) -> (client: GRPCClient, token: String?) {
        try state.withLock { state throws(GRPCStatus) in (try state.connected(), state.token) }
    }

    private static func call<Request: Message & Sendable, Answer: Message & Sendable>(
        _ client: GRPCClient, _ path: String, _ request: Request, metadata: [(String, String)], timeout: Duration
    ) async throws(GRPCStatus) -> Answer {
        let response = try await client.unary(path, try bytes(of: request), metadata: metadata, timeout: timeout)
        return try message(in: response)
    }

    static func bytes(of message: some Message) throws(GRPCStatus) -> ByteBuffer {
        do {
            let bytes: [UInt8] = try message.serializedBytes()
            return ByteBuffer(bytes: bytes)
        } catch {
            throw GRPCStatus(.internalError, "cannot encode the request: \(error)")
        }
    }

    static func message<Answer: Message>(
        in buffer: ByteBuffer, as type: Answer.Type = Answer.self
    ) throws(GRPCStatus) -> Answer {
        do {
            return try Answer(serializedBytes: Array(buffer.readableBytesView))
        } catch {
            throw GRPCStatus(.internalError, "cannot decode etcd's \(Answer.protoMessageName): \(error)")
        }
    }
}

/// A bidirectional stream and the token that it was opened with. A stream's token cannot be changed.
struct AuthorizedStream: Sendable {
    let call: GRPCClientStream
    let token: String?
}

extension GRPCClientStream {
    func send(_ message: some Message) async throws(GRPCStatus) {
        try await send(try ClusterConnection.bytes(of: message))
    }
}
