package import Basics
import Cryptography
import Files
import ServerRuntime
package import Settings

/// Where a command puts the secret that it generates.
package enum SecretOutput {
    /// Returns 32 random bytes as text. The URL-safe form needs no escaping in a URL or a header.
    package static func random(_ form: Base64Text.Form) -> String {
        Base64Text.encode([UInt8].random(count: 32), form)
    }

    /// Prints the secret, or writes it to the file of `--out`. The file has mode 0600 from the start.
    ///
    /// - Parameter replacing: whether an existing file is replaced atomically. Otherwise it is an error.
    package static func write(_ secret: String, to path: String?, replacing: Bool = true, flag: String = "--out")
        throws(UserError)
    {
        guard let path, path != "-" else { return StandardStreams.print(secret) }
        var file: StreamFile?
        do throws(StreamFile.Failure) {
            if replacing {
                file = try StreamFile.writing(path)
            } else {
                file = try StreamFile.creating(path)
            }
            try file?.write(Array((secret + "\n").utf8))
            try file?.finish()
        } catch {
            file?.discard()
            throw UserError(
                what: "\(flag) \(path)", why: "cannot be written (\(error.why.lowercased()))",
                remedy: "choose a \(replacing ? "" : "new ")file in a directory that you can write to")
        }
    }
}
