import CZlib

// SAFETY:
// - zlib stores the address of `stream`, so `compress` uses it inside one `withUnsafeMutablePointer` call.
// - `next_in` and `next_out` are used only while their buffers are borrowed, and `avail_in` and `avail_out` never
//   exceed those buffers. zlib does not write through `next_in`.
// - A `Stream` owns its heap-allocated `z_stream` from `init` to `deinit`, and is not `Sendable`.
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
    package static func compress(_ input: [UInt8]) -> [UInt8] { compress(input, isPiece: false) }

    private static func compress(_ input: [UInt8], isPiece: Bool) -> [UInt8] {
        var stream = unsafe z_stream()
        return unsafe withUnsafeMutablePointer(to: &stream) { stream in
            let status = unsafe deflateInit2_(
                stream, Z_BEST_SPEED, Z_DEFLATED, isPiece ? -MAX_WBITS : windowBits, memoryLevel, Z_DEFAULT_STRATEGY,
                ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
            precondition(status == Z_OK, "cannot initialize zlib: error \(status)")
            defer { unsafe deflateEnd(stream) }
            return unsafe compress(input, with: stream, isPiece: isPiece)
        }
    }

    private static func compress(_ input: [UInt8], with stream: UnsafeMutablePointer<z_stream>, isPiece: Bool)
        -> [UInt8]
    {
        // With this much room, one call to `deflate` always finishes. A piece ends with an extra empty block.
        let capacity = unsafe Int(deflateBound(stream, uLong(input.count))) + 16
        return unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: capacity) { output in
            let status = unsafe input.withUnsafeBufferPointer { input in
                unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                unsafe stream.pointee.avail_in = uInt(input.count)
                unsafe stream.pointee.next_out = output.baseAddress
                unsafe stream.pointee.avail_out = uInt(capacity)
                return unsafe deflate(stream, isPiece ? Z_SYNC_FLUSH : Z_FINISH)
            }
            let isComplete: Bool = unsafe isPiece ? stream.pointee.avail_out > 0 : status == Z_STREAM_END
            precondition(isComplete, "zlib cannot compress: error \(status)")
            // Copying gives the result its exact size, which is what the memory budget charges.
            return unsafe Array(output.prefix(Int(stream.pointee.total_out)))
        }
    }
}

// A body can also be joined from `header`, any number of pieces, and the `trailer` of their combined checksums. It is
// one gzip member, because some clients stop after the first.
extension Gzip {
    /// The header of RFC 1952 §2.3 as zlib writes it: no name, no time, the fastest level, and Unix.
    package static let header: [UInt8] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 3]

    /// Compresses text into deflate blocks that refer to no earlier text and end at a byte boundary.
    ///
    /// - Parameter input: Less than 2 GiB.
    package static func piece(_ input: [UInt8]) -> [UInt8] { compress(input, isPiece: true) }

    /// The CRC-32 and the length of uncompressed text.
    package struct Checksum: Sendable {
        private var crc: uLong = 0
        package private(set) var count: Int = 0

        /// - Parameter text: Less than 2 GiB.
        package init(of text: [UInt8] = []) {
            crc = unsafe crc32(0, text, uInt(text.count))
            count = text.count
        }

        /// Adds the checksum of the text that follows, without reading that text.
        package mutating func append(_ next: Checksum) {
            crc = crc32_combine(crc, next.crc, next.count)
            count += next.count
        }

        /// An empty final block (RFC 1951 §3.2.6), followed by both numbers in little-endian order.
        package var trailer: [UInt8] {
            [3, 0]
                + [Int(crc), count].flatMap { number in (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }
        }
    }
}

extension Gzip {
    /// Compresses or decompresses one body piece by piece. Terminates the process if memory runs out.
    @safe package final class Stream {
        /// zlib's working memory, with room for one piece of output.
        package static let workingBytes = 320 << 10
        private static let pieceBytes = 64 << 10

        private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
        private let compresses: Bool

        package init(compressing compresses: Bool) {
            self.compresses = compresses
            unsafe stream.initialize(to: z_stream())
            let size = unsafe Int32(MemoryLayout<z_stream>.size)
            let status =
                unsafe compresses
                ? deflateInit2_(
                    stream, Z_BEST_SPEED, Z_DEFLATED, windowBits, memoryLevel, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
                : inflateInit2_(stream, windowBits, ZLIB_VERSION, size)
            precondition(status == Z_OK, "cannot initialize zlib: error \(status)")
        }

        deinit {
            _ = unsafe compresses ? deflateEnd(stream) : inflateEnd(stream)
            unsafe stream.deallocate()
        }

        /// Consumes some of `input` and returns up to 64 KiB. Returns nil when it can produce no more from that input.
        ///
        /// - Parameters:
        ///   - input: Less than 2 GiB. To decompress, it must come from this type, because errors are not reported.
        ///   - isLast: Whether the body ends with `input`.
        package func next(from input: inout ArraySlice<UInt8>, isLast: Bool) -> [UInt8]? {
            var output = [UInt8](repeating: 0, count: Self.pieceBytes)
            unsafe output.withUnsafeMutableBufferPointer { output in
                unsafe input.withUnsafeBufferPointer { input in
                    unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                    unsafe stream.pointee.avail_in = uInt(input.count)
                    unsafe stream.pointee.next_out = output.baseAddress
                    unsafe stream.pointee.avail_out = uInt(output.count)
                    _ =
                        unsafe compresses
                        ? deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH) : inflate(stream, Z_NO_FLUSH)
                }
            }
            input = unsafe input.suffix(Int(stream.pointee.avail_in))
            unsafe output.removeLast(Int(stream.pointee.avail_out))
            return output.isEmpty ? nil : output
        }
    }
}
