/// Where a command puts the secret that it generates.
enum SecretOutput {
    /// Prints the secret, or writes it to the file of `--out`. The file gets mode 0600 and is replaced atomically.
    static func write(_ secret: String, to path: String?) throws(UserError) {
        guard let path else { return StandardStreams.print(secret) }
        var file: StreamFile?
        do throws(StreamFile.Failure) {
            file = try StreamFile.writing(path)
            try file?.write(Array((secret + "\n").utf8))
            try file?.finish()
        } catch {
            file?.discard()
            throw UserError(
                what: "--out \(path)", why: "cannot be written (\(error.why.lowercased()))",
                remedy: "choose a file in a directory that you can write to")
        }
    }
}
