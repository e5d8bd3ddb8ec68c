import Cryptography
import Testing

@testable import AccessControl

struct ClaimRequirementsTests {
    private let secret = SecretBytes("a secret that is only used by these tests".utf8)

    /// The reason why a token with these additional claims is rejected, or nil if it is accepted.
    private func rejection(of claims: String, _ requirements: ClaimRequirements) -> String? {
        let message = [#"{"alg":"HS256"}"#, #"{"namespace":"team",\#(claims)}"#]
            .map { Base64URL.encode($0.utf8) }.joined(separator: ".")
        let signature = HashFunction.sha256.authenticationCode(of: Array(message.utf8), key: secret)
        let token = message + "." + Base64URL.encode(signature.bytes)
        do throws(TokenError) {
            _ = try TokenKeys([TokenKey(secret: secret)]).claims(of: token, at: 0, requiring: requirements)
            return nil
        } catch {
            // Otherwise `--auth jwt,trusted` would accept the token as a namespace name.
            #expect(!error.mayBeAnotherKind)
            return error.description
        }
    }

    @Test(
        "aud must name an accepted audience",
        arguments: [
            (#""aud":"a""#, nil), (#""aud":["x","b"]"#, nil),
            (#""aud":"A""#, #"the aud claim is "A"; expected "a" or "b""#),
            (#""aud":["x","ab"]"#, #"the aud claim is "x", "ab"; expected "a" or "b""#),
            (#""aud":[]"#, #"the aud claim is missing; expected "a" or "b""#),
            (#""AUD":"a""#, #"the aud claim is missing; expected "a" or "b""#),
            (#""aud":["a",1]"#, "the aud claim must be a string"), (#""aud":null"#, "the aud claim must be a string"),
        ] as [(String, String?)])
    func audience(claims: String, reason: String?) {
        #expect(rejection(of: claims, ClaimRequirements(audiences: ["a", "b"])) == reason)
        #expect(rejection(of: claims, ClaimRequirements()) == nil)
    }

    @Test(
        "iss must equal the issuer byte for byte",
        arguments: [
            ("\"iss\":\"\u{e9}\"", true), ("\"iss\":\"e\u{301}\"", false), ("\"iss\":\"\u{e9}/\"", false),
            ("\"iss\":[\"\u{e9}\"]", false), (#""iss":null"#, false), (#""sub":"x""#, false),
        ])
    func issuer(claims: String, isAccepted: Bool) {
        #expect((rejection(of: claims, ClaimRequirements(issuer: "\u{e9}")) == nil) == isAccepted)
        #expect(rejection(of: claims, ClaimRequirements()) == nil)
    }
}
