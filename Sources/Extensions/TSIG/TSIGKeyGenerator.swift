import DNSWire
import Settings
import TSIG

extension KeygenCommand {
    /// The name that `tsig-keygen` gives a key by default.
    private static let defaultTSIGKeyName = "tsig-key"

    func makeTSIGKey() throws {
        guard let keyName = TSIGKeyFile.keyName(name ?? Self.defaultTSIGKeyName) else {
            throw UserError(
                what: "keygen tsig", why: "'\(name ?? "")' is not a valid key name",
                remedy: "use letters, digits, hyphens and dots, as in a domain name")
        }
        guard let hmac = TSIGAlgorithm(rawValue: algorithm?.rawValue ?? TSIGAlgorithm.sha256.rawValue) else {
            throw UserError(
                what: "--algorithm", why: "is not a TSIG algorithm",
                remedy: "use one of " + TSIGAlgorithm.allCases.map(\.rawValue).joined(separator: ", "))
        }
        try SecretOutput.write(TSIGKeyFile.generate(name: keyName, algorithm: hmac), to: out, replacing: false)
    }
}
