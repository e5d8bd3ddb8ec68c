import EtcdMessages
import GRPC
import NIOCore

/// Handles one `Lease/LeaseKeepAlive` call. It responds to each request immediately and in order.
final class KeepAliveStream: GRPCStreamHandler {
    private let stream: any GRPCServerStream
    private let service: LeaseService
    private var unread = UnreadResponseLimiter()

    init(stream: any GRPCServerStream, service: LeaseService) {
        self.stream = stream
        self.service = service
    }

    func received(_ message: ByteBuffer) {
        do throws(GRPCStatus) {
            let response = try Messages.write(try service.keepAlive(try Messages.read(message)))
            guard unread.admit(stream, service.context) else { return }
            stream.send(response)
            stream.flush()
        } catch {
            stream.finish(error)
        }
    }

    func endOfRequests() { stream.finish(.ok) }
    func becameWritable() { unread.reset() }
    func closed() {}
}

/// Counts the responses queued for a client that sends requests but does not read.
struct UnreadResponseLimiter {
    private var count = 0

    /// Returns whether another response may be sent, and ends the stream if not.
    mutating func admit(_ stream: any GRPCServerStream, _ context: V3Context) -> Bool {
        if stream.isWritable {
            count = 0
            return true
        }
        count += 1
        guard count > context.configuration.maxUnreadResponses else { return true }
        // Fail the stream only once, and drop further responses until it closes.
        if count == context.configuration.maxUnreadResponses + 1 {
            context.metrics.count { $0.streamsUnread += 1 }
            stream.finish(GRPCStatus(.resourceExhausted, "regdns: the client is not reading responses"))
        }
        return false
    }

    mutating func reset() { count = 0 }
}
