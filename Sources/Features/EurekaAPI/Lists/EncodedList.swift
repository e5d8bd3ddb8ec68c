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
    let pieces: ListPieces
    private let memory: Memory
    /// Whether the body is compressed although its clients do not accept that, so that the router must decode it.
    private let needsDecoding: Bool

    private static let minStreamedBytes = 4 << 20
    private static let chunkBytes = 256 << 10

    /// - Parameter compressed: Whether the list's clients accept gzip.
    init(_ response: HTTPResponse, pieces: ListPieces = ListPieces(), compressed: Bool, in memory: Memory) {
        needsDecoding = response.headers[.contentEncoding] != nil && !compressed
        self.response = response
        self.pieces = pieces
        self.memory = memory
        memory.bytes.add(response.bytes.count, ordering: .relaxed)
    }

    deinit { memory.bytes.subtract(response.bytes.count, ordering: .relaxed) }

    /// The response for one client. A large body is streamed, because the listener charges a whole body to its memory
    /// budget for each client. While the lists exceed their own limit, that budget applies instead.
    var responseToSend: HTTPResponse {
        let count = response.bytes.count
        guard count >= Self.minStreamedBytes, !needsDecoding, memory.bytes.load(ordering: .relaxed) <= memory.limit
        else {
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
