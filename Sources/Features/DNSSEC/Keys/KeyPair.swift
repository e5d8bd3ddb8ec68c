import Cryptography
import Files
import Settings

/// A key as read from its `.key` and `.private` files.
struct KeyPair: Sendable {
    /// The path of both files without their suffixes.
    let basename: String
    var dnskey: DNSKEY
    /// The TTL of the DNSKEY record in seconds, if the file has one.
    var ttl: UInt32?
    var timing: KeyTiming
    private let privateKey: PrivateKey

    static let publicSuffix = ".key"
    static let privateSuffix = ".private"
    private static let maxFileBytes = 65_536

    /// Parses both files, and checks that they belong together.
    init(basename: String, publicText: String, privateText: String) throws(UserError) {
        let (publicPath, privatePath) = (basename + Self.publicSuffix, basename + Self.privateSuffix)
        let publicFile = try PublicKeyFile(parsing: Array(publicText.utf8), path: publicPath)
        let privateFile = try PrivateKeyFile(parsing: privateText, path: privatePath)
        func mismatch(_ why: String) -> UserError {
            UserError(
                what: privatePath, why: "does not belong to \(publicPath): \(why)",
                remedy: "copy both files of the same key")
        }
        let algorithm = publicFile.key.algorithm
        let number = try privateFile.algorithmNumber()
        guard number == algorithm.rawValue else {
            throw mismatch("its algorithm is \(number), expected \(algorithm.rawValue) (\(algorithm.mnemonic))")
        }
        privateKey = try privateFile.key(algorithm)
        guard KeyAlgorithm.encode(privateKey.publicKey.parts) == publicFile.key.publicKey else {
            throw mismatch("the public keys differ")
        }
        self.basename = basename
        dnskey = publicFile.key
        ttl = publicFile.ttl
        timing = try privateFile.timing()
        try checkSigning()
    }

    /// Reads the files of a key.
    ///
    /// - Parameters:
    ///   - path: The base name, or the path of either file.
    ///   - location: The setting that names the key, for error messages.
    static func read(_ path: String, location: String) throws(UserError) -> KeyPair {
        let basename = FileStatus(path + publicSuffix) == nil ? basename(of: path) : path
        func text(_ suffix: String) throws(UserError) -> String {
            do {
                // Only comments can contain bytes that are not ASCII.
                return try TextFile.text(basename + suffix, maxBytes: maxFileBytes, invalidBytes: .keep)
            } catch {
                throw UserError(
                    what: "\(location) \(path)", why: "\(basename + suffix) \(error.why)",
                    remedy: "specify the base name of a readable pair of .key and .private files, or create one with "
                        + "'regdns keygen dnssec'")
            }
        }
        return try KeyPair(basename: basename, publicText: text(publicSuffix), privateText: text(privateSuffix))
    }

    /// Removes a file suffix, or the dot that shell completion stops at.
    static func basename(of path: String) -> String {
        [publicSuffix, privateSuffix, "."].first(where: path.hasSuffix).map { String(path.dropLast($0.count)) } ?? path
    }

    func signature(of message: [UInt8]) throws(CryptographyError) -> [UInt8] {
        try privateKey.signature(of: message, rsaHash: dnskey.algorithm.rsaHash ?? .sha256)
    }

    /// Detects RSA numbers that do not fit together, and systems whose OpenSSL policy forbids the algorithm.
    private func checkSigning() throws(UserError) {
        let message = dnskey.rdata
        guard let probe = try? privateKey.signature(of: message), privateKey.publicKey.isSignature(probe, of: message),
            (try? signature(of: message)) != nil
        else {
            throw UserError(
                what: basename + Self.privateSuffix,
                why:
                    "cannot create valid signatures: the key is damaged, or OpenSSL forbids "
                    + dnskey.algorithm.mnemonic,
                remedy: "restore the file, or create a key with 'regdns keygen dnssec'")
        }
    }
}
