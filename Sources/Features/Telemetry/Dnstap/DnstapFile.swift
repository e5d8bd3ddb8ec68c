import DNSServer
import Dispatch
import Settings
import Synchronization
import SystemPackage

/// Writes dnstap frames to a Frame Streams file.
///
/// The file is rotated to `<path>.1` when it is full and at every startup, because a stream must have exactly one start
/// frame and one stop frame.
final class DnstapFile: Sendable {
    private struct State {
        var file: FileDescriptor?
        var size = 0
    }

    private let output: RotatingFile
    /// Runs the writes, which may block on the disk or on a pipe's reader.
    private let queue = DispatchQueue(label: "dnstap")
    private let state = Mutex(State())

    init(_ path: String, maxBytes: Int64 = 256 << 20) throws(UserError) {
        output = RotatingFile(path: path, maxBytes: maxBytes)
        do {
            try state.withLock { try startStream(&$0) }
        } catch {
            throw UserError(
                what: "--dnstap \(path)", why: "cannot write to the file",
                remedy: "use a path in an existing, writable directory")
        }
    }

    private func startStream(_ state: inout State) throws {
        try output.rotate()
        let file = try output.open()
        state.file = file
        let start = DnstapFrames.control(.start)
        try file.writeAll(start)
        state.size = start.count
    }

    private func stopStream(_ state: inout State) throws {
        guard let file = state.file else { return }
        state.file = nil
        defer { try? file.close() }
        try file.writeAll(DnstapFrames.control(.stop))
    }

    /// Appends frames. After a write error, the next call starts a new file.
    ///
    /// - Returns: The error message, or nil on success.
    func append(_ frames: [UInt8]) async -> String? {
        await onQueue { [self] state in
            do {
                if state.size + frames.count > output.maxBytes { try stopStream(&state) }
                if state.file == nil { try startStream(&state) }
                try state.file?.writeAll(frames)
                state.size += frames.count
                return nil
            } catch {
                try? state.file?.close()
                state.file = nil
                return "\(error)"
            }
        }
    }

    /// Writes the stop frame and closes the file.
    func end() async { await onQueue { [self] in try? stopStream(&$0) } }

    private func onQueue<Result: Sendable>(_ body: @escaping @Sendable (inout State) -> Result) async -> Result {
        await withCheckedContinuation { continuation in
            queue.async { continuation.resume(returning: self.state.withLock { body(&$0) }) }
        }
    }
}
