import APISupport
import Cryptography
import HTTPServer
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import Settings
import Synchronization
import Testing

@testable import AccessControl

@Suite("Tokens that expire soon")
struct ExpiringTokensTests {
    private static let day: Int64 = 86_400

    /// All tokens are issued at time 0.
    private final class Fixture: Sendable {
        let seconds = Mutex<Int64>(0)
        private let key = TokenKey(secret: SecretBytes("a secret that is only used by these tests".utf8))

        func makeAuthenticator() -> TokenAuthenticator {
            let clock = RegistryClock(
                monotonicMilliseconds: { 0 }, unixMilliseconds: { self.seconds.withLock { $0 * 1_000 } })
            return TokenAuthenticator(
                TokenKeys([key]), requirements: ClaimRequirements(), allowsPrefix: false,
                revocations: RevocationList(clock: clock), clock: clock,
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        }

        func token(_ subject: String, expiry: Int64, issued: Int64? = 0) throws -> String {
            try #require(TokenSigner(key)).token(
                namespace: "team", expiry: expiry, meeting: ClaimRequirements(),
                origin: TokenOrigin(subject: subject, issued: issued))
        }
    }

    private let fixture = Fixture()

    @Test(
        "The last tenth is the same for the sender and the receiver of a token",
        arguments: [(100, 90, true), (day, 77_760, true), (30 * day, 27 * day, false)] as [(Int64, Int64, Bool)])
    func lastTenth(expiry: Int64, noticeStart: Int64, isShort: Bool) throws {
        let tokens: TokenAuthenticator = fixture.makeAuthenticator()
        let token: String = try fixture.token("a", expiry: expiry)
        #expect(TokenLifetime(token: token, firstSeen: 50)?.noticeStart == noticeStart)
        fixture.seconds.withLock { $0 = noticeStart - 1 }
        _ = tokens.authenticate(.token(token))
        #expect(tokens.expiringTokens().isEmpty)
        fixture.seconds.withLock { $0 = noticeStart }
        #expect(tokens.revalidator(for: .token(token))?() == true)
        #expect(tokens.expiringTokens().map(\.isShortLived) == [isShort])
    }

    @Test("A site's token is short-lived only up to an hour", arguments: [(3_600.0, true), (86_400.0, false)])
    func siteTokens(seconds: Double, isShortLived: Bool) {
        #expect(TokenLifetime(start: 0, expiry: seconds).credential(.siteToken, .text("")).isShortLived == isShortLived)
    }

    @Test("An undated token starts when it is first seen, and absurd dates do not trap")
    func undated() throws {
        #expect(
            TokenLifetime(token: try fixture.token("a", expiry: 200, issued: nil), firstSeen: 100)?.noticeStart == 190)
        #expect(TokenLifetime(start: -.infinity, expiry: 1e300).isShort == false)
        #expect(TokenLifetime(start: 1e300, expiry: .nan).noticeStart == 0)
        for text in ["", "team", "a.b.c"] { #expect(TokenLifetime(token: text, firstSeen: 0) == nil) }
    }

    @Test("A token is forgotten an hour after its last use, and a short-lived one when it expires")
    func idle() throws {
        let tokens: TokenAuthenticator = fixture.makeAuthenticator()
        let end: Int64 = 30 * Self.day
        fixture.seconds.withLock { $0 = end - 1 }
        _ = tokens.authenticate(.token(try fixture.token("long", expiry: end)))
        _ = tokens.authenticate(.token(try fixture.token("short", expiry: end, issued: (end - 60) * 1_000)))
        for (time, count) in [(end - 1, 2), (end, 1), (end + ExpiringTokens.idleSeconds, 0)] {
            fixture.seconds.withLock { $0 = time }
            #expect(tokens.expiringTokens().count == count)
        }
    }

    @Test("A full table keeps the tokens that expire first")
    func eviction() throws {
        let tokens: TokenAuthenticator = fixture.makeAuthenticator()
        let now: Int64 = 29 * Self.day
        fixture.seconds.withLock { $0 = now }
        for (number, left) in (Array(repeating: 900, count: ExpiringTokens.maxHolders) + [60, 999]).enumerated() {
            _ = tokens.authenticate(.token(try fixture.token("s\(number)", expiry: now + Int64(left))))
        }
        #expect(Set(tokens.expiringTokens().map { $0.expiry - now }) == [60, 900])
        #expect(tokens.expiringTokens().count == ExpiringTokens.maxHolders)
    }

    @Test("The holders are limited, short-lived tokens displace no others, and the report names the most urgent")
    func limits() throws {
        let tokens: TokenAuthenticator = fixture.makeAuthenticator()
        let now: Int64 = 29 * Self.day
        fixture.seconds.withLock { $0 = now }
        for number in 0...ExpiringTokens.maxHolders {
            _ = tokens.authenticate(
                .token(try fixture.token("s\(number)", expiry: now + 1, issued: (now - 60) * 1_000)))
        }
        for number in 0..<25 {
            _ = tokens.authenticate(.token(try fixture.token("l\(number)", expiry: now + 100 + Int64(number))))
        }
        #expect(tokens.expiringTokens().count == ExpiringTokens.maxHolders + 25)
        let report = CredentialReport(credentials: tokens.expiringTokens, now: { now }, logger: Logger(label: "test"))
        let metrics = String(decoding: MetricText.render(tokens.metrics() + report.metrics()), as: UTF8.self)
        #expect(metrics.contains("regdns_tokens_expiring_untracked_total 1\n"))
        #expect(metrics.contains(#"regdns_credentials_expiring{kind="client_token"} 25"#))
        #expect(report.summaries.count == CredentialReport.maxNamed)
        #expect(report.degradations.first?.why.contains("'l0'") == true)
        #expect(report.degradations.dropFirst(CredentialReport.maxNamed).map(\.why) == ["5 more expire soon"])
    }
}
