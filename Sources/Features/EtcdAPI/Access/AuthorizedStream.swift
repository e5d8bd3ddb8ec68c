import GRPC
import NIOCore

/// A streaming call that fails if one of its requests is not allowed.
final class AuthorizedStream: GRPCStreamHandler {
    private let inner: any GRPCStreamHandler
    private let stream: any GRPCServerStream
    private let check: (ByteBuffer) throws(GRPCStatus) -> Void

    init(
        _ inner: any GRPCStreamHandler, on stream: any GRPCServerStream,
        check: @escaping (ByteBuffer) throws(GRPCStatus) -> Void
    ) {
        self.inner = inner
        self.stream = stream
        self.check = check
    }

    func received(_ message: ByteBuffer) {
        do throws(GRPCStatus) {
            try check(message)
        } catch {
            return stream.finish(error)
        }
        inner.received(message)
    }

    func endOfRequests() { inner.endOfRequests() }
    func becameWritable() { inner.becameWritable() }
    func closed() { inner.closed() }
}
