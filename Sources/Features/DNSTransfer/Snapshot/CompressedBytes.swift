import CZlib

/// Bytes that are held in memory in zlib's format. Terminates the process if memory runs out.
///
/// SAFETY: zlib is given the size of each buffer, and uses the buffers only during the call.
struct CompressedBytes: Sendable {
    private let compressed: [UInt8]
    private let count: Int

    init(_ bytes: [UInt8]) {
        var size: uLong = compressBound(uLong(bytes.count))
        var output = [UInt8](repeating: 0, count: Int(size))
        let status: Int32 = unsafe compress2(&output, &size, bytes, uLong(bytes.count), Z_BEST_SPEED)
        precondition(status == Z_OK, "zlib cannot compress: error \(status)")
        (compressed, count) = (Array(output[..<Int(size)]), bytes.count)
    }

    func decompressed() -> [UInt8] {
        var (output, size): ([UInt8], uLong) = (Array(repeating: 0, count: count), uLong(count))
        let status: Int32 = unsafe uncompress(&output, &size, compressed, uLong(compressed.count))
        precondition(status == Z_OK, "zlib cannot decompress: error \(status)")
        return output
    }
}
