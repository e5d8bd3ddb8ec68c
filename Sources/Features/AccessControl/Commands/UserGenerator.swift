import Basics
import CommandSupport
import ServerRuntime
import Settings

/// `regdns keygen user`: generates a line of `--users-file`.
package enum UserGenerator {
    package static func run(
        name: String?, namespace: String, prefixes: [String], passwordFile: String?, out: String?
    ) throws {
        guard let name, !name.isEmpty, !namespace.isEmpty else {
            throw UserError(
                what: "keygen user", why: "the name and the namespace must not be empty",
                remedy: "use 'regdns keygen user NAME'")
        }
        // Basic authentication separates the name from the password with a colon (RFC 7617).
        guard !name.utf8.contains(UInt8(ascii: ":")) else {
            throw UserError(
                what: "keygen user", why: "a user name cannot contain a colon", remedy: "choose another name")
        }
        let password: String
        if let passwordFile {
            let bytes = try SecretFile(location: "--password-file", path: passwordFile).read()
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw UserError(
                    what: "--password-file \(passwordFile)", why: "is not valid UTF-8",
                    remedy: "save the password as UTF-8")
            }
            password = text
        } else {
            password = SecretOutput.random(.url)
        }
        let hash = try PasswordHash(of: password)
        let line = UserFile.line(name: name, password: hash, namespace: namespace, prefixes: prefixes)
        try SecretOutput.write(line, to: out, replacing: false)
        if passwordFile == nil { StandardStreams.printError("password: \(password)") }
    }
}
