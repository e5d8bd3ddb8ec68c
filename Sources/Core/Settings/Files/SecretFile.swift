import Basics
import Files

/// A secret that is read from a file, or from an environment variable that replaces the file.
package struct SecretFile: Sendable {
    /// The setting and the path, for error messages.
    package let location: String
    private let remedy: String
    package let path: String
    /// The secret itself, if it came from an environment variable.
    private let secret: String?

    private static let maxFileBytes = 65_536

    private static let keyRemedy = "specify a file that contains only the secret; create one with 'regdns keygen token'"

    /// Returns nil if the setting is not set.
    package init?(_ setting: Setting<String>, _ values: SettingValues, remedy: String = keyRemedy) {
        guard let path = values.value(setting) else { return nil }
        self.init(path, of: setting, values, remedy: remedy)
    }

    /// Returns the files of a list setting. An existing file whose path has a comma is not taken for a list.
    package static func all(_ setting: Setting<String>, _ values: SettingValues) -> [SecretFile] {
        let paths: [String] = values.list(setting)
        guard paths.count > 1, let whole = SecretFile(setting, values), (try? whole.content()) != nil else {
            return paths.map { SecretFile($0, of: setting, values, remedy: keyRemedy) }
        }
        return [whole]
    }

    private init(_ path: String, of setting: Setting<String>, _ values: SettingValues, remedy: String) {
        self.path = path
        self.remedy = remedy
        secret = values.secrets[path]
        location = values.location(of: setting.spec.name) + (secret == nil ? " \(path)" : "")
    }

    /// - Parameter location: The setting that led to this file, for error messages.
    package init(location: String, path: String) {
        self.path = path
        self.location = "\(location) \(path)"
        remedy = "specify a file that contains only the secret"
        secret = nil
    }

    /// The secret, without the byte order mark and surrounding white space that editors add to a text file.
    package func read() throws(UserError) -> [UInt8] {
        let bytes = try content()
        guard !bytes.isEmpty else { throw error("is empty") }
        return bytes
    }

    /// The secret as the value of an HTTP header.
    package func readToken() throws(UserError) -> String {
        let bytes: [UInt8] = try read()
        guard bytes.allSatisfy({ 0x21...0x7e ~= $0 }) else { throw error("contains spaces or non-ASCII characters") }
        return String(decoding: bytes, as: UTF8.self)
    }

    private func content() throws(UserError) -> [UInt8] {
        // Spaces in a variable are deliberate, and the programs that regdns replaces use them as they are.
        if let secret { return Array(PlainText.trimmed(secret) { ["\n", "\r", "\r\n"].contains($0) }.utf8) }
        do {
            return try TextDecoder.secret(TextFile.read(path, maxBytes: Self.maxFileBytes))
        } catch {
            throw self.error(error.why)
        }
    }

    package func error(_ why: String) -> UserError {
        UserError(what: location, why: why, remedy: remedy)
    }
}
