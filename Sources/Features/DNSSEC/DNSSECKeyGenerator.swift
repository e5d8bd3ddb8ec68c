import Basics
import ServerRuntime
package import Settings

/// `regdns keygen dnssec`: writes a key pair and prints its DS record.
package enum DNSSECKeyGenerator {
    package static func run(zone: String?, algorithm: String?, isZoneSigningKey: Bool, out: String?) throws(UserError) {
        guard out != "-", out != "" else {
            throw UserError(
                what: "--out", why: "a DNSSEC key consists of two files", remedy: "specify a directory or a base name")
        }
        guard [nil, "ecdsap256sha256", "ed25519"].contains(algorithm) else {
            throw UserError(
                what: "--algorithm", why: "is not a DNSSEC algorithm", remedy: "use ecdsap256sha256 or ed25519")
        }
        let key = try GeneratedKey(
            zone: SettingValues.domainName(zone ?? "skydns.local", location: "NAME"),
            algorithm: algorithm == "ed25519" ? .ed25519 : .ecdsaP256SHA256, isKeySigningKey: !isZoneSigningKey,
            nowSeconds: SystemTime.unixMilliseconds() / 1_000)
        let basename = try key.write(to: out)
        StandardStreams.printError("wrote \(basename).key and \(basename).private")
        StandardStreams.print(key.delegationSignerRecord)
    }
}
