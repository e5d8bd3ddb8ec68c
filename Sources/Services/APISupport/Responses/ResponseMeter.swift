import Basics
package import HTTPServer

/// Limits the memory of a list while it is encoded.
///
/// A list that outgrows half of `ResponseLimit` is compressed as it is written, and only the compressed size counts
/// from then on. If that is too large as well, `respond` streams it. The listener accounts only for finished responses,
/// so under a memory limit the lists that are being encoded share a budget too.
package struct ResponseMeter: ~Copyable {
    /// Memory is reserved, and output is taken from the writer, in steps of this size. The first step is free, so that
    /// short lists never fail.
    private static let stepBytes = 64 << 10
    /// What a streamed list retains for each item.
    private static let itemBytes = 32

    private let budget = ResponseLimit.encodingBudget
    private let maxPlainBytes = ResponseLimit.bytes / 2
    private let mayCompress: Bool
    private var reserved = 0
    private var compressor: Gzip.Stream?
    private var compressed: [UInt8] = []
    /// Nil unless the list is being streamed.
    private var send: HTTPResponse.Send?

    /// - Parameter mayCompress: False if the caller needs the whole text.
    package init(mayCompress: Bool = true) { self.mayCompress = mayCompress }

    deinit { budget?.release(reserved) }

    /// Checks the size of a body that is held in memory as it is.
    ///
    /// - Throws: A 400 if the body exceeds `ResponseLimit`, or a 503 if other lists have used up the budget.
    package mutating func check(_ size: Int) throws(APIError) {
        try ResponseLimit.check(size)
        guard reserve(size) else { throw Self.noMemory }
    }

    /// Call this after each item, and `finish` at the end. Throws as `check` does.
    ///
    /// - Parameters:
    ///   - size: The number of bytes in the writer.
    ///   - take: Removes those bytes from the writer.
    package mutating func collect(_ size: Int, _ take: () -> [UInt8]) throws(APIError) {
        guard mayCompress else { return try check(size) }
        if compressor == nil {
            guard size > maxPlainBytes || !reserve(size) else { return }
            compressor = Gzip.Stream(compressing: true)
        } else if size < Self.stepBytes {
            return
        }
        try compress(take(), isLast: false)
    }

    /// Like `collect`, for a list that `respond` writes.
    package nonisolated(nonsending) mutating func flush(_ size: Int, _ take: () -> [UInt8]) async throws(APIError) {
        guard let send else { return try collect(size, take) }
        guard size >= Self.stepBytes else { return }
        guard (try? await Self.send(take(), to: send)) != nil else {
            throw APIError(.serviceUnavailable, "List request cancelled", detail: "the client closed the connection")
        }
    }

    /// Returns the complete response. If it is compressed, the router decodes it for clients that do not accept gzip.
    ///
    /// - Parameter rest: The response with the bytes that are still in the writer.
    package mutating func finish(_ rest: HTTPResponse) throws(APIError) -> HTTPResponse {
        guard compressor != nil else { return rest }
        try compress(rest.bytes, isLast: true)
        var response = rest
        response.body = .bytes(compressed)
        response.headers[.contentEncoding] = "gzip"
        return response
    }

    private mutating func compress(_ bytes: [UInt8], isLast: Bool) throws(APIError) {
        var input = bytes[...]
        while let piece = compressor?.next(from: &input, isLast: isLast) { compressed += piece }
        try ResponseLimit.check(compressed.count)
        guard reserve(compressed.count + Gzip.Stream.workingBytes) else { throw Self.noMemory }
    }

    /// Sets the reservation to `size`, rounded down.
    private mutating func reserve(_ size: Int) -> Bool {
        let change = size / Self.stepBytes * Self.stepBytes - reserved
        guard let budget, change != 0 else { return true }
        if change < 0 { budget.release(-change) }
        guard change < 0 || budget.reserve(change) else { return false }
        reserved += change
        return true
    }

    private static let noMemory = APIError(
        .serviceUnavailable, "Not enough memory for the response",
        detail: "other large responses are using the memory that --memory-limit allows; try again")

    // MARK: Streaming

    /// Writes a list into memory or, if it does not fit there, writes it again as a stream.
    ///
    /// - Parameter write: Calls `flush` after each item, lets its errors pass, and returns the rest of the response.
    package nonisolated(nonsending) static func respond(
        items: Int, contentType: String,
        _ write: @escaping @Sendable (inout ResponseMeter) async throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        do throws(APIError) {
            var meter = ResponseMeter()
            let rest = try await write(&meter)
            return try meter.finish(rest)
        } catch {
            return try stream(items: items, contentType: contentType, write)
        }
    }

    /// Returns a response that runs `write`, as described for `respond`, while the client reads.
    package static func stream(
        items: Int, contentType: String,
        _ write: @escaping @Sendable (inout ResponseMeter) async throws(APIError) -> HTTPResponse
    ) throws(APIError) -> HTTPResponse {
        let body = try stream(holding: items * itemBytes + 4 * stepBytes) { send in
            var meter = ResponseMeter()
            meter.send = send
            try await Self.send(write(&meter).bytes, to: send)
        }
        return HTTPResponse(status: .ok, headers: [.contentType: contentType], body: body)
    }

    /// Returns the response in a form that the client accepts.
    static func decoded(_ response: HTTPResponse, for call: HTTPCall) throws(APIError) -> HTTPResponse {
        guard response.headers[.contentEncoding] != nil, case .bytes(let bytes) = response.body,
            !HeaderText.acceptsGzip(call.headers[.acceptEncoding])
        else { return response }
        var decoded = response
        decoded.headers[.contentEncoding] = nil
        decoded.body = try stream(holding: bytes.count + 2 * stepBytes) { send in
            let decompressor = Gzip.Stream(compressing: false)
            var input = bytes[...]
            while let piece = decompressor.next(from: &input, isLast: true) { try await send(piece) }
        }
        return decoded
    }

    /// Returns a body that is charged to the budget for as long as it exists.
    private static func stream(
        holding bytes: Int, _ produce: @escaping @Sendable (@escaping HTTPResponse.Send) async throws -> Void
    ) throws(APIError) -> HTTPResponse.Body {
        let budget = ResponseLimit.encodingBudget
        let reservation = budget?.reservation(of: bytes)
        guard budget == nil || reservation != nil else { throw noMemory }
        return .stream { send in
            defer { withExtendedLifetime(reservation) {} }
            // A cancelled stream would end normally, and look like a complete list.
            guard (try? await produce(send)) != nil else { throw StreamAbortedError() }
        }
    }

    /// Sends bytes in steps, because one item can be larger than the listener's buffers.
    private static func send(_ bytes: [UInt8], to send: HTTPResponse.Send) async throws {
        for start in stride(from: 0, to: bytes.count, by: 2 * stepBytes) {
            try await send(Array(bytes[start...].prefix(2 * stepBytes)))
        }
    }
}
