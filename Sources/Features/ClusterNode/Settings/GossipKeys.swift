import Basics
import Files
package import Memberlist
import RegistryStore
package import Replication
package import Settings

/// The gossip keys and passphrase, loaded from the settings and the files that they name.
package struct GossipKeys: Sendable {
    /// The keys from `--gossip-key`. They take precedence over those in the key file.
    package let given: [GossipKey]
    /// The flag or variable that supplied `given`, or nil if there are no such keys.
    let explicitSource: String?
    /// The keys that the key file held when the settings were loaded.
    let fromFile: [GossipKey]
    package let file: GossipKeyFile?
    package let passphrase: String?
    let clusterName: String
    /// The fixed key epoch, or nil to derive it from the date.
    private let fixedEpoch: UInt32?
    /// The passphrase's setting, for error messages.
    private let passphraseLocation: String
    /// Whether the passphrase differs from the bytes of its file, which releases before 0.2.0 used.
    private let isPassphraseConverted: Bool

    package init(_ values: SettingValues) throws(UserError) {
        given = try Self.keys(values)
        explicitSource = given.isEmpty ? nil : values.location(of: ClusterSettings.key.spec.name)
        file = values.value(ClusterSettings.keyFile).map { path in
            GossipKeyFile(
                settingLocation: values.location(of: ClusterSettings.keyFile.spec.name) + " \(path)", path: path)
        }
        fromFile = try file?.read().keys ?? []
        passphrase = try Self.passphrase(values)
        clusterName = values.value(ClusterSettings.clusterName) ?? "regdns"
        fixedEpoch = values.value(ClusterSettings.keyEpoch).flatMap { UInt32(exactly: $0) }
        passphraseLocation = values.location(of: ClusterSettings.passphraseFile.spec.name)
        isPassphraseConverted =
            values.value(ClusterSettings.passphraseFile).map {
                values.secrets[$0] == nil && TextFile.hasByteOrderMarkOrIsUTF16($0, maxBytes: GossipKeyFile.maxBytes)
            } ?? false
        // A passphrase contributes three keys, one for each of three epochs.
        let count = given.count + fromFile.count + (passphrase == nil ? 0 : 3)
        guard count <= KeyRing.maxKeys else {
            throw UserError(
                what: values.location(of: ClusterSettings.key.spec.name),
                why: "\(count) gossip keys are configured, but the limit is \(KeyRing.maxKeys)",
                remedy: "remove old keys")
        }
        guard clusterName.utf8.count <= 255, !clusterName.isEmpty else {
            throw UserError(
                what: values.location(of: ClusterSettings.clusterName.spec.name),
                why: "\(PlainText.quoted(clusterName)) is not a valid cluster name", remedy: "use 1 to 255 bytes")
        }
    }

    package var isEmpty: Bool { given.isEmpty && fromFile.isEmpty && passphrase == nil }

    /// Invisible mistakes in the passphrase. They are not corrected, because that would change a running cluster's key.
    package var warnings: [String] {
        guard let passphrase else { return [] }
        var problems: [String] = []
        if passphrase != PlainText.trimmed(passphrase, \.isWhitespace) {
            problems.append("starts or ends with a space")
        }
        if passphrase.contains("\u{fffd}") { problems.append("is not valid UTF-8") }
        var warnings = problems.map {
            "\(passphraseLocation): the passphrase \($0); this node can only join nodes that use exactly the same bytes"
        }
        if isPassphraseConverted {
            warnings.append(
                "\(passphraseLocation): the file's byte order mark or UTF-16 encoding is ignored, and releases before "
                    + "0.2.0 derive another key from it; switch to a gossip key before a rolling upgrade from them, or "
                    + "else save the file as UTF-8 without a byte order mark")
        }
        return warnings
    }

    /// Returns the key epoch for a point in time. It advances every 30 days.
    ///
    /// Nodes therefore agree on it without stored state, and no key encrypts for longer than that. AES-GCM with random
    /// nonces needs a new key well before 2^32 packets.
    package static func epoch(atUnix milliseconds: Int64) -> UInt32 {
        UInt32(clamping: milliseconds / (30 * 24 * 3_600_000))
    }

    /// Whether the passphrase-derived key rotates with the date.
    var followsDate: Bool { fixedEpoch == nil }

    /// Returns the keys in order of use. Deriving keys from a passphrase takes a few hundred milliseconds.
    package func chain(
        unixMilliseconds: Int64 = RegistryClock.system.unixMilliseconds()
    ) async throws(UserError) -> KeyChain {
        var settings = KeySettings()
        settings.keys = (given + fromFile).map(\.base64)
        settings.passphrase = passphrase
        settings.cluster = clusterName
        settings.epoch = fixedEpoch ?? Self.epoch(atUnix: unixMilliseconds)
        do throws(KeyMaterialError) {
            return try await settings.load()
        } catch {
            throw UserError(
                what: passphraseLocation, why: "\(error)", remedy: "use another passphrase, or a gossip key")
        }
    }

    /// Returns the fingerprints that `check-config` shows in place of the keys, by setting name.
    package func fingerprints() async throws(UserError) -> [String: String] {
        var texts: [String: String] = [:]
        func describe(_ name: String, _ keys: [GossipKey]) {
            guard !keys.isEmpty else { return }
            texts[name] = "fingerprint " + keys.map(\.fingerprint).joined(separator: ", ")
        }
        describe(ClusterSettings.key.spec.name, given)
        describe(ClusterSettings.keyFile.spec.name, fromFile)
        let chain = try await chain()
        for source in chain.sources {
            guard case .passphrase = source else { continue }
            texts[ClusterSettings.passphraseFile.spec.name] = "fingerprint " + KeyChain.fingerprint(of: source)
        }
        return texts
    }

    // MARK: Reading

    private static func keys(_ values: SettingValues) throws(UserError) -> [GossipKey] {
        let texts = values.list(ClusterSettings.key)
        guard !texts.isEmpty else { return [] }
        do throws(KeyMaterialError) {
            return try GossipKey.list(texts)
        } catch {
            throw UserError(
                what: values.location(of: ClusterSettings.key.spec.name), why: "\(error)",
                remedy: "create a key with 'regdns keygen gossip'")
        }
    }

    /// Returns the steps, in order, that apply a change in the key file from `old` to `new`.
    package func changes(from old: [GossipKey], to new: [GossipKey]) -> [KeyChain.Change] {
        guard old != new else { return [] }
        var changes = new.map { KeyChain.Change.install(.key($0)) }
        if given.isEmpty, let first = new.first { changes.append(.use(.key(first))) }
        return changes + old.filter { !new.contains($0) && !given.contains($0) }.map { .remove(.key($0)) }
    }

    private static func passphrase(_ values: SettingValues) throws(UserError) -> String? {
        guard let path = values.value(ClusterSettings.passphraseFile) else { return nil }
        let settingLocation = values.location(of: ClusterSettings.passphraseFile.spec.name)
        if let passphrase = values.secrets[path] { return passphrase }
        guard path != DropInVariable.location(ofSecret: KeySettings.passphraseVariable) else {
            throw UserError(
                what: "\(settingLocation) \(path)", why: "the variable is not set",
                remedy: "set \(KeySettings.passphraseVariable), or specify a file")
        }
        do {
            let text = try TextFile.text(path, maxBytes: GossipKeyFile.maxBytes, invalidBytes: .keep)
            let line = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).first ?? ""
            guard !line.isEmpty else { throw TextFile.ReadError(why: "has an empty first line") }
            return String(line)
        } catch {
            throw UserError(
                what: "\(settingLocation) \(path)", why: (error as? TextFile.ReadError)?.why ?? "cannot be read",
                remedy: "specify a file whose first line is the passphrase")
        }
    }
}
