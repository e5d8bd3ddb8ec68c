import CommandSupport
import DNSWire
package import Settings

/// `regdns keygen tsig`: generates a key for `--tsig-key-file`.
package enum TSIGKeyGenerator {
    /// The name that `tsig-keygen` gives a key by default.
    private static let defaultName = "tsig-key"

    package static func run(name: String?, algorithm: String?, out: String?) throws(UserError) {
        guard let keyName = TSIGKeyFile.keyName(name ?? Self.defaultName) else {
            throw UserError(
                what: "keygen tsig", why: "'\(name ?? "")' is not a valid key name",
                remedy: "use letters, digits, hyphens and dots, as in a domain name")
        }
        guard let hmac = TSIGAlgorithm(rawValue: algorithm ?? TSIGAlgorithm.sha256.rawValue) else {
            throw UserError(
                what: "--algorithm", why: "is not a TSIG algorithm",
                remedy: "use one of " + TSIGAlgorithm.allCases.map(\.rawValue).joined(separator: ", "))
        }
        try SecretOutput.write(TSIGKeyFile.generate(name: keyName, algorithm: hmac), to: out, replacing: false)
    }
}
