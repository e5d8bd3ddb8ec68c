import AccessControl
import Cryptography

/// The tokens and keys that another JWT library generated.
struct TokenVectors: Decodable, Sendable {
    struct Case: Decodable {
        let keys: String
        let token: String
    }

    let now: Double
    let secret: String
    let files: [String: String]
    let tokens: [Case]

    static let all = Result { try SeedFiles.json("Vectors/tokens.json", as: TokenVectors.self) }

    /// `secret`, followed by the key files.
    var keyNames: [String] { ["secret"] + files.keys.sorted() }
}

/// A choice of keys, and a token. The fuzzer cannot sign, so only the unchanged vectors may be accepted.
struct TokenPart: FuzzPart {
    private static let keySets = Result {
        let vectors = try TokenVectors.all.get()
        return try vectors.keyNames.map { name in
            try vectors.files[name].map { try TokenKeys(file: Array($0.utf8)) }
                ?? TokenKeys([TokenKey(secret: SecretBytes(vectors.secret.utf8))])
        }
    }

    var maximumLength: Int { TokenKeys.maxTokenBytes + 8 }

    func seeds() throws -> [[UInt8]] {
        let vectors = try TokenVectors.all.get()
        return vectors.tokens.map { [UInt8(vectors.keyNames.firstIndex(of: $0.keys) ?? 0)] + $0.token.utf8 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let (vectors, keySets) = (try TokenVectors.all.get(), try Self.keySets.get())
        let keys = keySets[Int(input.byte()) % keySets.count]
        let text = input.rest()
        if let decoded = Base64URL.decode(text) {
            try checkEqual(Base64URL.encode(decoded), text.utf8Text, "base64url has a second encoding")
        }
        do {
            _ = try keys.claims(of: text.utf8Text, at: vectors.now)
        } catch {
            return try check(!error.description.utf8.contains { $0 < 0x20 }, "the logged reason has control characters")
        }
        try check(vectors.tokens.contains { $0.token.utf8.elementsEqual(text) }, "a modified token is accepted")
    }
}
