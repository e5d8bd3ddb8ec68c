import Basics
import Cryptography
import Files
import FoundationEssentials
import HTTPClient
package import Logging
import Synchronization

/// The key that signs checks registered from this machine when the store is an etcd cluster, where any client
/// could write an unsigned mark. It is read from its file, or created, when the first such check needs it.
package final class CheckSigningKey: Sendable {
    private static let size = 32

    /// Nil when the process has no state directory.
    private let directory: String?
    private let name: String
    private let logger: Logger
    private let key = Mutex<SecretBytes?>(nil)

    package init(node: String, environment: [String: String], logger: Logger) {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.hasPrefix("/") ? $0 : nil } }
        // systemd separates several state directories with colons.
        let unitDirectory = variable("STATE_DIRECTORY").map { String($0.prefix { $0 != ":" }) }
        let userDirectory = variable("XDG_STATE_HOME") ?? variable("HOME").map { $0 + "/.local/state" }
        directory = unitDirectory ?? userDirectory.map { $0 + "/regdns" }
        name = "check-key-" + PercentEncoding.part(node)
        self.logger = logger
    }

    /// Returns the HMAC-SHA-256 of `message`, in hexadecimal.
    package func sign(_ message: [UInt8]) -> String {
        let secret = key.withLock { key in
            let secret = key ?? load()
            key = secret
            return secret
        }
        return HexText.lower(HashFunction.sha256.authenticationCode(of: message, key: secret).bytes)
    }

    private func load() -> SecretBytes {
        let path = directory.map { $0 + "/" + name }
        if let path, let stored = try? TextFile.read(path, maxBytes: Self.size), stored.count == Self.size {
            return SecretBytes(stored)
        }
        let created = [UInt8].random(count: Self.size)
        if !save(created) {
            logger.warning(
                "failed to save the signing key; loopback checks will stop after a restart (set XDG_STATE_HOME)",
                metadata: ["file": "\(path ?? name)"])
        }
        return SecretBytes(created)
    }

    private func save(_ key: [UInt8]) -> Bool {
        guard let directory else { return false }
        do {
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            let file = try StreamFile.writing(directory + "/" + name)
            try file.write(key)
            try file.finish()
            return true
        } catch {
            return false
        }
    }
}
