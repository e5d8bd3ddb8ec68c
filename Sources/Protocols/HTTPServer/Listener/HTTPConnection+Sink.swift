import NIOCore

extension HTTPConnection {
    /// Adapts the connection to `ResponseSink`.
    final class Sink: ResponseSink {
        let connection: HTTPConnection
        let context: ChannelHandlerContext

        init(_ connection: HTTPConnection, _ context: ChannelHandlerContext) {
            self.connection = connection
            self.context = context
        }

        func onDisconnect(cancelsOnShutdown: Bool, cancelWork: @escaping @Sendable () -> Void) {
            connection.onClose(cancelsOnShutdown, context, cancelWork)
        }
        func respond(_ response: HTTPResponse) { connection.respond(response, context: context) }
        func stream(_ part: HTTPJob.Part, done: @escaping (Bool) -> Void) {
            connection.stream(part, context: context, done: done)
        }
    }
}
