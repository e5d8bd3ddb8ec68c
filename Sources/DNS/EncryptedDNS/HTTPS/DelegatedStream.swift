import Basics
import NIOCore

/// Collects the response that the HTTP listener writes for a request of a `DoHConnection`.
final class DelegatedStream: HTTP2Stream {
    struct Response {
        var headers = HeaderBlock()
        var body = ByteBuffer()
    }

    private var response = Response()
    /// Nil once it has been called.
    private var completion: ((Response?) -> Void)?

    /// - Parameter completion: Called with the whole response, or with nil if it is aborted.
    init(completion: @escaping (Response?) -> Void) { self.completion = completion }

    func send(status: Int, _ fields: [(name: String, value: String)], isLast: Bool) {
        // The body has already arrived, so an interim response is pointless.
        guard status >= 200 else { return }
        response.headers.begin(status: status)
        for (name, value) in fields { response.headers.add(name: name, value: value) }
        if isLast { completion.take()?(response) }
    }

    func send(_ bytes: [UInt8], isLast: Bool, onWritten: @escaping (Bool) -> Void) {
        response.body.writeBytes(bytes)
        onWritten(completion != nil)
        if isLast { completion.take()?(response) }
    }

    func abort() { completion.take()?(nil) }
}
