import Files
import Settings

/// Buffers lines on their way to a file or to standard output.
final class LineWriter {
    private static let bufferSize = 64 << 10

    private let file: StreamFile
    private var buffer: [UInt8] = []

    private init(_ file: StreamFile) { self.file = file }

    /// Runs `body` with a writer. A regular file is replaced only if `body` succeeds.
    ///
    /// - Parameter path: nil for standard output.
    static func write<Value>(to path: String?, _ body: (LineWriter) async throws -> Value) async throws -> Value {
        var file = StreamFile.standardOutput
        do {
            if let path { file = try StreamFile.writing(path) }
            let writer = LineWriter(file)
            let value = try await body(writer)
            try file.write(writer.buffer)
            try file.finish()
            return value
        } catch {
            file.discard()
            guard let failure = error as? StreamFile.Failure else { throw error }
            throw UserError(
                .refused, what: path ?? "standard output", why: "cannot be written: \(failure.why)",
                remedy: path == nil
                    ? "check the pipe or file that it goes to"
                    : "check the directory, its permissions and its free space")
        }
    }

    /// Appends `line` and a newline.
    func write(_ line: [UInt8]) throws(StreamFile.Failure) {
        buffer += line
        buffer.append(UInt8(ascii: "\n"))
        guard buffer.count >= Self.bufferSize else { return }
        try file.write(buffer)
        buffer.removeAll(keepingCapacity: true)
    }
}
