import Files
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
