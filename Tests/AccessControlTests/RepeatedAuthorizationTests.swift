import APISupport
import Cryptography
import HTTPServer
import Logging
import RegistryStore
import Synchronization
import Testing

@testable import AccessControl

struct RepeatedAuthorizationTests {
    @Test("A connection reuses only the very header that it accepted, and only while that is valid")
    func header() {
        let accepted = HTTPCall.Origin().acceptedAuthorization
        #expect(accepted.subject(of: [.authorization: "Bearer one"]) == nil)
        final class Subject: Sendable {}
        let team = Subject()
        accepted.remember([.authorization: "Bearer one"], as: team) { true }
        #expect(accepted.subject(of: [.authorization: "Bearer one"]) === team)
        var repeated: HTTPFields = [.authorization: "Bearer one"]
        repeated.append(.authorization, "Bearer one")
        for headers in [[.authorization: "Bearer onE"], [.authorization: "Bearer on"], [:], repeated] {
            #expect(accepted.subject(of: headers) == nil)
        }
        accepted.remember([.authorization: "Bearer one"], as: team) { false }
        #expect(accepted.subject(of: [.authorization: "Bearer one"]) == nil)
    }

    @Test("An accepted token stops being valid when it expires or the keys are reloaded")
    func revalidation() throws {
        let now = Mutex<Int64>(0)
        let clock = RegistryClock(monotonicMilliseconds: { 0 }, unixMilliseconds: { now.withLock { $0 } })
        let key = TokenKey(secret: SecretBytes("a secret that is only used by these tests".utf8))
        let tokens = TokenAuthenticator(
            TokenKeys([key]), requirements: ClaimRequirements(), allowsPrefix: false,
            revocations: RevocationList(clock: clock), clock: clock,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let signer = try #require(TokenSigner(key))
        let token = Credentials.token(try signer.token(namespace: "team", expiry: 3_600, meeting: ClaimRequirements()))
        #expect(tokens.revalidator(for: token) == nil)
        _ = tokens.authenticate(token)
        let revalidator = tokens.revalidator(for: token)
        #expect(revalidator?() == true)
        now.withLock { $0 = 7_200_000 }
        #expect(revalidator?() == false)
        now.withLock { $0 = 0 }
        #expect(revalidator?() == true)
        tokens.use(TokenKeys([key]))
        #expect(revalidator?() == false)
    }
}
