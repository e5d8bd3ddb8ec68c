import Basics
import Cryptography
package import DNSWire
import Files
package import Settings

/// A new key pair, in the file format of `dnssec-keygen`.
package struct GeneratedKey {
    /// The algorithms for new keys. Both have private keys of 32 bytes.
    package enum Algorithm: Sendable {
        case ecdsaP256SHA256
        case ed25519
    }

    let publicText: String
    let privateText: String
    private let dnskey: DNSKEY

    /// Generates a key that is published and active from `nowSeconds`.
    ///
    /// - Parameter isKeySigningKey: Whether to set the SEP flag. Such a key signs the whole zone if it is the only one.
    package init(zone: OwnerName, algorithm: Algorithm, isKeySigningKey: Bool, nowSeconds: Int64) throws(UserError) {
        let number: KeyAlgorithm = algorithm == .ed25519 ? .ed25519 : .ecdsaP256SHA256
        let secret = SecretBytes([UInt8].random(count: 32))
        // One in 2^32 numbers is not a valid P-256 key.
        guard let key = try? PrivateKey(algorithm == .ed25519 ? .ed25519(secret) : .p256(secret)) else {
            throw UserError(
                what: "keygen dnssec", why: "cannot generate an \(number.mnemonic) key", remedy: "try again")
        }
        dnskey = DNSKEY(
            zone: zone, flags: isKeySigningKey ? [.zone, .secureEntryPoint] : .zone, algorithm: number,
            publicKey: KeyAlgorithm.encode(key.publicKey.parts))
        let time = TimeText.encode(UInt32(truncatingIfNeeded: nowSeconds))
        publicText = """
            ; This is a \(isKeySigningKey ? "key" : "zone")-signing key, keyid \(dnskey.tag), for \(zone)
            \(zone) IN DNSKEY \(RecordText.format(type: .dnskey, rdata: dnskey.rdata))

            """
        privateText = """
            Private-key-format: v1.3
            Algorithm: \(number.rawValue) (\(number.mnemonic))
            PrivateKey: \(Base64Text.encode(secret.bytes))
            Created: \(time)
            Publish: \(time)
            Activate: \(time)

            """
    }

    /// The DS record for the parent zone, as `dnssec-dsfromkey` prints it.
    package var delegationSignerRecord: String {
        "\(dnskey.zone) IN DS \(RecordText.format(type: .ds, rdata: dnskey.delegationSigner))"
    }

    /// BIND's name for the files, such as `Kexample.com.+013+01234`.
    var conventionalName: String {
        func padded(_ number: some BinaryInteger, _ width: Int) -> Substring { "0000\(number)".suffix(width) }
        func escaped(_ byte: UInt8) -> String {
            let character = Character(Unicode.Scalar(byte))
            let isPlain = character.isASCII && (character.isLetter || character.isNumber || "-_".contains(character))
            return isPlain ? String(character) : "%" + HexText.upper([byte])
        }
        let name = dnskey.zone.labels.map { $0.map(escaped).joined() }.joined(separator: ".")
        return "K\(name).+\(padded(dnskey.algorithm.rawValue, 3))+\(padded(dnskey.tag, 5))"
    }

    /// Creates both files with mode 0600, or neither of them. It never replaces a file.
    ///
    /// - Parameter destination: A directory, a base name, or nil for the current directory.
    /// - Returns: The base name of the files.
    package func write(to destination: String?) throws(UserError) -> String {
        let basename = destination.map(basename(for:)) ?? conventionalName
        var created: [StreamFile] = []
        for (suffix, text) in [(KeyPair.privateSuffix, privateText), (KeyPair.publicSuffix, publicText)] {
            do throws(StreamFile.Failure) {
                let file = try StreamFile.creating(basename + suffix)
                created.append(file)
                try file.write(Array(text.utf8))
                try file.finish()
            } catch {
                for file in created { file.discard() }
                throw UserError(
                    what: basename + suffix, why: "cannot be written (\(error.why.lowercased()))",
                    remedy: "use --out with a new base name, or with a directory that you can write to")
            }
        }
        return basename
    }

    private func basename(for destination: String) -> String {
        if destination.hasSuffix("/") { return destination + conventionalName }
        let isDirectory = FileStatus(destination)?.kind == .directory
        return isDirectory ? destination + "/" + conventionalName : KeyPair.basename(of: destination)
    }
}
