import CZlib

// SAFETY:
// - zlib stores the address of `stream`, so it is used only inside one `withUnsafeMutablePointer` call.
// - `next_in` and `next_out` are used only while their buffers are borrowed, and `avail_in` and `avail_out` never
//   exceed those buffers. zlib does not write through `next_in`.
// - zlib initializes the first `total_out` bytes of the output.

/// Compresses responses in the gzip format (RFC 1952) with the system's zlib.
package enum Gzip {
    /// A 32 KiB window. Adding 16 selects the gzip header and trailer.
    private static let windowBits = MAX_WBITS + 16
    /// zlib's default, which takes 256 KiB of working memory in total.
    private static let memoryLevel: Int32 = 8

    /// Compresses at the fastest level. Terminates the process if memory runs out.
    ///
    /// - Parameter input: Less than 2 GiB.
    package static func compress(_ input: [UInt8]) -> [UInt8] {
        var stream = unsafe z_stream()
        return unsafe withUnsafeMutablePointer(to: &stream) { stream in
            let status = unsafe deflateInit2_(
                stream, Z_BEST_SPEED, Z_DEFLATED, windowBits, memoryLevel, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
                Int32(MemoryLayout<z_stream>.size))
            precondition(status == Z_OK, "cannot initialize zlib: error \(status)")
            defer { unsafe deflateEnd(stream) }
            return unsafe compress(input, with: stream)
        }
    }

    private static func compress(_ input: [UInt8], with stream: UnsafeMutablePointer<z_stream>) -> [UInt8] {
        // With this much room, one call to `deflate` always finishes.
        let capacity = unsafe Int(deflateBound(stream, uLong(input.count)))
        return unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: capacity) { output in
            let status = unsafe input.withUnsafeBufferPointer { input in
                unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                unsafe stream.pointee.avail_in = uInt(input.count)
                unsafe stream.pointee.next_out = output.baseAddress
                unsafe stream.pointee.avail_out = uInt(capacity)
                return unsafe deflate(stream, Z_FINISH)
            }
            precondition(status == Z_STREAM_END, "zlib cannot compress: error \(status)")
            // Copying gives the result its exact size, which is what the memory budget charges.
            return unsafe Array(output.prefix(Int(stream.pointee.total_out)))
        }
    }
}
