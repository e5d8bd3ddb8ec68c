import Files
import FoundationEssentials
import Memberlist
import NIOPosix

/// The sources of a node's gossip keys. All are loaded in this order, and the first key is the primary.
package struct KeySettings: Sendable {
    /// The environment variable that holds a passphrase, as in PhysarumSM.
    package static let passphraseVariable = "P2P_PSK"

    /// Keys in base64.
    package var keys: [String] = []
    /// The path of a key file. See `GossipKey.list(file:)` for the format.
    package var keyFile: String?
    /// A file whose first line is the passphrase.
    package var passphraseFile: String?
    /// The passphrase. Ignored if `passphraseFile` is set.
    package var passphrase: String?
    /// The cluster name, which salts the passphrase's key.
    package var cluster = ""
    package var epoch: UInt32 = 0

    package init() {}

    /// Reads the files and derives the passphrase's key, which takes a few hundred milliseconds. Returns an empty chain
    /// if nothing is configured.
    package func load() async throws(KeyMaterialError) -> KeyChain {
        var sources: [KeyChain.Source] = []
        if !keys.isEmpty { sources += try GossipKey.list(keys).map(KeyChain.Source.key) }
        if let keyFile { sources += try GossipKey.list(file: try Self.read(keyFile)).map(KeyChain.Source.key) }
        var passphrase = passphrase
        if let passphraseFile {
            let text = String(decoding: try Self.read(passphraseFile), as: UTF8.self)
            passphrase = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).first.map(
                String.init)
        }
        if let passphrase { sources.append(.passphrase(try await Self.derive(passphrase, cluster))) }
        var chain = KeyChain([], epoch: epoch)
        do throws(KeyRingError) {
            for source in sources { try chain.apply(.install(source)) }
        } catch {
            throw .tooMany(limit: KeyRing.maxKeys)
        }
        return chain
    }

    private static func read(_ path: String) throws(KeyMaterialError) -> Data {
        do {
            return try Data(TextFile.utf8(path, maxBytes: 65_536, invalidBytes: .keep))
        } catch {
            throw .unreadable(path: path, reason: "the file \(error.why)")
        }
    }

    private static func derive(_ passphrase: String, _ cluster: String) async throws(KeyMaterialError) -> PassphraseKey
    {
        do {
            return try await NIOThreadPool.singleton.runIfActive {
                try PassphraseKey(passphrase: Array(passphrase.utf8), cluster: cluster)
            }
        } catch let error as KeyMaterialError {
            throw error
        } catch {
            throw .derivationFailed("\(error)")
        }
    }
}
