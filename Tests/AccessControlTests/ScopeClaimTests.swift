import APISupport
import Cryptography
import Testing

@testable import AccessControl

struct ScopeClaimTests {
    private let key = TokenKey(secret: SecretBytes(String(repeating: "s", count: 32).utf8))

    private func scope(header: String = "", claim: String) throws -> TokenScope? {
        let parts = [#"{"alg":"HS256"\#(header)}"#, #"{"namespace":"team"\#(claim)}"#]
        let message = parts.map { Base64URL.encode(Array($0.utf8)) }.joined(separator: ".")
        let code = HashFunction.sha256.authenticationCode(of: Array(message.utf8), key: try #require(key.sharedSecret))
        return try TokenKeys([key]).claims(of: message + "." + Base64URL.encode(code.bytes), at: 0).scope
    }

    @Test("An issued token has its scope, and a critical header for earlier versions to reject")
    func issued() throws {
        let scope = TokenScope(services: ["web", "shop*"], keyPrefixes: ["/app/"], isReadOnly: true)
        let token = try #require(TokenSigner(key)).token(
            namespace: "team", expiry: nil, meeting: ClaimRequirements(), scope: scope)
        #expect(try TokenKeys([key]).claims(of: token, at: 0).scope == scope)
        #expect(try SignedToken(token).extensions != nil)
    }

    @Test("The claim applies without the header, and an empty one grants no writes")
    func withoutHeader() throws {
        #expect(try scope(claim: "") == nil)
        #expect(
            try scope(claim: #","regdns_scope":{}"#) == TokenScope(services: [], keyPrefixes: [], isReadOnly: false))
    }

    @Test(
        "A scope that is not understood never means full access",
        arguments: [
            "", #","regdns_scope":null"#, #","regdns_scope":[]"#, #","regdns_scope":{"nodes":[]}"#,
            #","regdns_scope":{"services":"web"}"#, #","regdns_scope":{"services":["a*b"]}"#,
            #","regdns_scope":{"key_prefixes":[""]}"#, #","regdns_scope":{"read_only":"true"}"#,
            #","regdns_scope":{"read_only":true,"read_only":false}"#,
        ])
    func malformed(claim: String) {
        #expect(throws: TokenError.self) { try scope(header: #","crit":["regdns_scope"]"#, claim: claim) }
    }
}
