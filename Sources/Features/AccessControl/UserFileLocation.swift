import Files
import ServerRuntime
import Settings

/// The file that defines etcd users.
struct UserFileLocation: Sendable {
    let file: CertificateFiles.File

    private static let maxFileBytes = 16 << 20

    /// The text of the file. Only comments may be in another encoding: a name with a replaced byte would never match.
    private func text() throws(TextFile.ReadError) -> String {
        let bytes = try TextFile.utf8(file.path, maxBytes: Self.maxFileBytes, invalidBytes: .keep)
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map { line in
            line.first { $0 > UInt8(ascii: " ") } == UInt8(ascii: "#") ? [] : Array(line)
        }
        return String(decoding: try TextDecoder.decode(Array(lines.joined(separator: [0x0a]))), as: UTF8.self)
    }

    /// Returns a warning if a full server has no room for the costliest password check.
    func memoryWarnings(_ plan: MemoryPlan) -> [String] {
        // An unreadable file is reported as an error elsewhere.
        guard let limit = plan.limit, let bytes = (try? read())?.users.values.map(\.password.memoryBytes).max(),
            case let needed = MemoryPlan.limit(reserving: bytes), limit < needed
        else { return [] }
        return [
            "\(file.location): a password check takes \(ByteSize.format(bytes)), for which the memory limit of "
                + "\(ByteSize.format(limit)) has no room when the server is full; raise --memory-limit to "
                + "\(ByteSize.format(needed)), or use tokens"
        ]
    }

    /// Reads and parses the file.
    func read() throws(UserError) -> UserFile {
        let why: String
        do {
            return try UserFile(text())
        } catch let error as UserFile.ParseError {
            why = "line \(error.line): \(error.why)"
        } catch {
            why = (error as? TextFile.ReadError)?.why ?? "cannot be read"
        }
        throw UserError(
            what: "\(file.location) \(file.path)", why: why,
            remedy: "specify a file with one user per line, as written by 'regdns keygen user'")
    }
}
