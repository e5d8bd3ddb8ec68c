import Cryptography
import RegdnsTestKit
import Testing

@testable import AccessControl

/// Tokens and keys generated with another JWT library by `Tests/Vectors/tokens.py`.
struct TokenVectors: Decodable, Sendable {
    struct Case: Decodable, Sendable, CustomTestStringConvertible {
        let title: String
        /// `secret`, or one of `files`.
        let keys: String
        let token: String
        let namespace: String?
        /// A substring of the expected rejection reason, or nil if the token is valid.
        let fault: String?

        var testDescription: String { title }
    }

    let now: Double
    let secret: String
    let files: [String: String]
    let tokens: [Case]

    static let all = Result { try TestFiles.json("Vectors/tokens.json", as: TokenVectors.self) }
    static let cases = (try? all.get().tokens) ?? []

    func keys(_ name: String) throws -> TokenKeys {
        if name == "secret" { return TokenKeys([TokenKey(secret: SecretBytes(secret.utf8))]) }
        return try TokenKeys(file: Array(#require(files[name]).utf8))
    }
}

struct TokenKeysTests {
    let vectors: TokenVectors

    init() throws { vectors = try TokenVectors.all.get() }

    @Test("Tokens from another library are accepted, or rejected for the right reason", arguments: TokenVectors.cases)
    func tokens(given: TokenVectors.Case) throws {
        let keys = try vectors.keys(given.keys)
        do throws(TokenError) {
            let claims = try keys.claims(of: given.token, at: vectors.now)
            #expect(claims.namespace == given.namespace)
            #expect(given.fault == nil)
        } catch {
            let reason = try #require(given.fault, "\(error)")
            #expect("\(error)".contains(reason), "\(error)")
            // Only a token that is not a JWT may be passed on to another authentication method.
            #expect(error.mayBeAnotherKind == (reason == "not a JWT"))
        }
    }

    @Test("Any modification invalidates a valid token")
    func edits() throws {
        var random = SeededRandom(test: "edited tokens")
        let letters = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.=+/ ".utf8)
        for given in vectors.tokens where given.namespace != nil && !given.keys.hasPrefix("set") {
            let keys = try vectors.keys(given.keys)
            for _ in 0..<(20 * SeededRandom.effort) {
                var text = Array(given.token.utf8)
                let position = random.below(text.count)
                switch random.below(4) {
                case 0: text[position] = letters[random.below(letters.count)]
                case 1: text.remove(at: position)
                case 2: text.insert(letters[random.below(letters.count)], at: position)
                default: text.swapAt(position, random.below(text.count))
                }
                let edited = String(decoding: text, as: UTF8.self)
                guard edited != given.token else { continue }
                #expect(throws: TokenError.self, "\(edited), seed \(random.seed)") {
                    try keys.claims(of: edited, at: vectors.now)
                }
            }
        }
    }

    @Test(
        "Text that is not a JWT may be another kind of token, unless it is too long",
        arguments: [
            "", ".", "..", "...", "abc", "a.b.c", "default", "e30.e30", "e30.e30.e30.e30", "e30=.e30.", "é.é.é",
        ])
    func garbage(text: String) throws {
        let error = #expect(throws: TokenError.self) { try vectors.keys("secret").claims(of: text, at: 0) }
        #expect(error?.mayBeAnotherKind == true)
        let long = #expect(throws: TokenError.self) {
            try vectors.keys("secret").claims(of: String(repeating: "a", count: TokenKeys.maxTokenBytes + 1), at: 0)
        }
        #expect(long == .tooLong(TokenKeys.maxTokenBytes + 1))
    }

    // MARK: RFC examples

    struct Example: Sendable {
        let source: String
        let key: String
        let token: String
    }

    private static let body =
        "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ"
    private static let modulus = """
        ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-\
        pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2Ca\
        pHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb5\
        4h4FRWyuXpoQ
        """
    private static let rsaSignature = """
        cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr\
        7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--x\
        i12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_Ioy\
        pGlUPQGe77Rw
        """

    static let examples = [
        Example(
            source: "RFC 7515 §A.1",
            key: """
                {"kty":"oct",
                "k":"AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0iPS4hcgUuTwjAzZr1Z9CAow"}
                """,
            token: "eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9.\(body).dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
        Example(
            source: "RFC 7515 §A.2", key: #"{"kty":"RSA","n":"\#(modulus)","e":"AQAB"}"#,
            token: "eyJhbGciOiJSUzI1NiJ9.\(body).\(rsaSignature)"),
        Example(
            source: "RFC 7515 §A.3",
            key: """
                {"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
                "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}
                """,
            token: """
                eyJhbGciOiJFUzI1NiJ9.\(body).DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApm\
                WQxfKTUJqPP3-Kg6NU1Q
                """),
    ]

    @Test(
        "The RFC 7515 examples have valid signatures, but expired in 2011 and name no namespace",
        arguments: examples)
    func standards(example: Example) throws {
        let keys = try TokenKeys(file: Array(example.key.utf8))
        let expiry = 1_300_819_380.0
        let finished = #expect(throws: TokenError.self) { try keys.claims(of: example.token, at: expiry) }
        #expect(finished == .expired(0))
        let missingClaim = #expect(throws: TokenError.self) { try keys.claims(of: example.token, at: expiry - 1) }
        #expect(missingClaim == .claim("namespace", expected: "a non-empty string"))
        // RFC 7519 §6.1: the same claims, unsigned.
        let unsigned = #expect(throws: TokenError.self) {
            try keys.claims(of: "eyJhbGciOiJub25lIn0.\(Self.body).", at: expiry - 1)
        }
        #expect(unsigned == .algorithm("\"none\""))
    }

    /// The example from RFC 8037 §A.4. Its payload is not JSON, so only the signature is checked.
    @Test("The EdDSA example has a valid signature")
    func edwards() throws {
        let file = #"{"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}"#
        let key = try #require(TokenKeys(file: Array(file.utf8)).keys.first)
        let message = Array("eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc".utf8)
        let signature = try #require(
            Base64URL.decode(
                "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg".utf8))
        #expect(key.algorithm == "EdDSA" && key.isSignature(signature, of: message))
        #expect(!key.isSignature(signature, of: message + [0]) && !key.isSignature([], of: message))
    }

    // MARK: Files

    @Test(
        "A file without a usable key is rejected with a reason",
        arguments: [
            ("", "no public key"), ("abc", "no public key"),
            ("-----BEGIN PUBLIC KEY-----\nAAAA\n", "key 1 is not a valid public key"),
            ("{", "not a valid JSON object"), (#"{"keys":[]}"#, "no key"),
            (#"{"keys":[5]}"#, "key 1 is not a JSON object"),
            (#"{"keys":[{"kty":"later"}]}"#, "no key"), (#"{"kty":"oct","k":""}"#, #"key 1 has an invalid "k" field"#),
            (#"{"kty":"oct","k":"a=="}"#, #"key 1 has an invalid "k" field"#),
            (#"{"kty":"oct","k":"YQ","alg":"HS512"}"#, "no key"),
            (#"{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}"#, #"key 1 has an invalid "x" field"#),
            (#"{"kty":"OKP","crv":"Ed25519"}"#, #"key 1 has an invalid "x" field"#),
            (#"{"kty":"RSA","n":"\#(String(repeating: "_", count: 172))","e":"AQAB"}"#, "bits"),
            (
                #"{"keys":[\#(Array(repeating: #"{"kty":"oct","k":"YQ"}"#, count: 33).joined(separator: ","))]}"#,
                "33 keys"
            ),
        ])
    func badFiles(text: String, why: String) {
        let error = #expect(throws: TokenKeyError.self) { try TokenKeys(file: Array(text.utf8)) }
        #expect(error?.why.contains(why) == true, "\(String(describing: error))")
    }
}
