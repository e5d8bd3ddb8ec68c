import AccessControl

/// A file of PEM or JSON web keys. An accepted file must have keys, none of which accepts an invalid signature.
struct TokenKeyFilePart: FuzzPart {
    var dictionary: [String] {
        ["keys", "kty", "crv", "alg", "use", "key_ops", "kid", "k", "x", "y", "n", "e"].map { "\"\($0)\":" }
            + ["oct", "RSA", "EC", "OKP", "P-256", "P-384", "Ed25519", "sig", "verify"].map { "\"\($0)\"" }
    }

    func seeds() throws -> [[UInt8]] {
        try TokenVectors.all.get().files.sorted { $0.key < $1.key }.map { Array($0.value.utf8) }
            + SeedFiles.literals(in: "AccessControlTests/TokenKeysTests.swift").filter { $0.first == UInt8(ascii: "{") }
    }

    func run(_ bytes: [UInt8]) throws {
        guard let keys = try? TokenKeys(file: bytes) else { return }
        try check((1...TokenKeys.maxKeys).contains(keys.keys.count), "the file has \(keys.keys.count) keys")
        guard let key = keys.keys.last else { return }
        try check(key.sharedSecretLength != 0, "an empty secret")
        let parts = [#"{"alg":"\#(key.algorithm)"}"#, #"{"namespace":"n"}"#, String(repeating: "s", count: 64)]
        let token = parts.map { Base64URL.encode($0.utf8) }.joined(separator: ".")
        try check((try? keys.claims(of: token, at: 0)) == nil, "an invalid signature is accepted")
    }
}
