import HTTPServer
import Synchronization

/// A complete response that many requests share.
final class EncodedList: Sendable {
    /// Counts the bytes of all lists that exist, including outdated ones that slow clients are still receiving.
    final class Memory: Sendable {
        fileprivate let limit: Int
        fileprivate let bytes = Atomic(0)

        init(limit: Int) { self.limit = limit }
    }

    let response: HTTPResponse
    private let memory: Memory

    private static let minStreamedBytes = 4 << 20
    private static let chunkBytes = 256 << 10

    init(_ plain: HTTPResponse, compressed: Bool, in memory: Memory) {
        var response = plain
        if compressed {
            response.body = .bytes(Gzip.compress(plain.bytes))
            response.headers[.contentEncoding] = "gzip"
        }
        self.response = response
        self.memory = memory
        memory.bytes.add(response.bytes.count, ordering: .relaxed)
    }

    deinit { memory.bytes.subtract(response.bytes.count, ordering: .relaxed) }

    /// The response for one client. A large body is streamed, because the listener charges a whole body to its memory
    /// budget for each client. While the lists exceed their own limit, that budget applies instead.
    var responseToSend: HTTPResponse {
        let count = response.bytes.count
        guard count >= Self.minStreamedBytes, memory.bytes.load(ordering: .relaxed) <= memory.limit else {
            return response
        }
        var streamed = response
        streamed.body = .stream { [self] send in
            do {
                for start in stride(from: 0, to: count, by: Self.chunkBytes) {
                    try Task.checkCancellation()
                    try await send(Array(response.bytes[start..<min(start + Self.chunkBytes, count)]))
                }
            } catch {
                // A cancelled stream would end normally, and look like a complete list.
                throw StreamAbortedError()
            }
        }
        return streamed
    }
}
