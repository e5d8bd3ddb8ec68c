import APISupport
import GRPC
import HTTPServer
import NIOCore

/// Ends v3 calls whose token expires or is revoked, with the status that a new call would get.
extension AuthorizedRoutes {
    func revocable(_ response: GRPCResponse, _ call: GRPCCall, _ level: EtcdAccessLevel) -> GRPCResponse {
        guard case .later(let wait) = response, let (requests, validity) = validity(of: call, level) else {
            return response
        }
        return .later { () async throws(GRPCStatus) in
            let result = await requests.run(while: validity) { () -> Result<ByteBuffer, GRPCStatus> in
                do throws(GRPCStatus) {
                    return .success(try await wait())
                } catch {
                    return .failure(error)
                }
            }
            guard let result else { throw .invalidToken }
            return try result.get()
        }
    }

    func revocable(
        _ handler: any GRPCStreamHandler, on stream: any GRPCServerStream, _ call: GRPCCall, _ level: EtcdAccessLevel
    ) -> any GRPCStreamHandler {
        guard let (requests, validity) = validity(of: call, level) else { return handler }
        let stream = NIOLoopBound(stream, eventLoop: stream.eventLoop)
        let id = requests.add(validity) { stream.eventLoop.execute { stream.value.finish(.invalidToken) } }
        return ObservedStream(handler) { requests.remove(id) }
    }

    /// Returns nil if the caller's access does not depend on a token that can be revoked.
    private func validity(of call: GRPCCall, _ level: EtcdAccessLevel) -> (OpenRequests, CredentialValidity)? {
        guard let requests = authenticator.openRequests, let token = try? Self.token(of: call),
            !isLocalOperator(call, level)
        else { return nil }
        return requests.validity(.token(token)).map { (requests, $0) }
    }
}

/// A stream handler that reports when its call has ended.
private final class ObservedStream: GRPCStreamHandler {
    private let inner: any GRPCStreamHandler
    private let whenClosed: () -> Void

    init(_ inner: any GRPCStreamHandler, whenClosed: @escaping () -> Void) {
        self.inner = inner
        self.whenClosed = whenClosed
    }

    func received(_ message: ByteBuffer) { inner.received(message) }
    func endOfRequests() { inner.endOfRequests() }
    func becameWritable() { inner.becameWritable() }

    func closed() {
        whenClosed()
        inner.closed()
    }
}
