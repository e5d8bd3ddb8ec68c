import Basics
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings

/// Follows the expiry of a long-running command's token. In the last tenth of its lifetime, it switches to a newer
/// token in `--token-file`, or else warns once.
struct TokenWatcher {
    private static let interval: Duration = .seconds(1)

    private let token: BearerToken
    private var text: String?
    private var lifetime: TokenLifetime?
    private var hasWarned: Bool = false

    init(_ token: BearerToken) { self.token = token }

    /// Prints the warnings to standard error until the task is cancelled.
    static func start(_ api: APIClient) -> Task<Void, Never> {
        Task { [token = api.http.current.token] in
            guard token.current != nil else { return }
            var watcher = TokenWatcher(token)
            // Polling also notices a step of the clock, and a token that was renewed after a rejection.
            repeat {
                let warning: String? = await watcher.check(now: SystemTime.unixMilliseconds() / 1_000)
                if let warning { StandardStreams.printError(warning) }
            } while (try? await Task.sleep(for: interval)) != nil
        }
    }

    /// Returns a warning if one is due.
    ///
    /// - Parameter now: The Unix time in seconds.
    mutating func check(now: Int64) async -> String? {
        if let current = token.current, current != text {
            text = current
            lifetime = TokenLifetime(token: current, firstSeen: now)
            hasWarned = false
        }
        // An expired token is rejected, which the command reports as an error.
        guard let lifetime, (lifetime.noticeStart..<lifetime.expiry).contains(now) else { return nil }
        await token.renewEarly { TokenLifetime.isRenewal($0, of: text ?? "") }
        guard token.current == text, !exchange(&hasWarned, with: true) else { return nil }
        let message: String = lifetime.credential(.clientToken, .text("the token")).message(now: now)
        return "regdns: \(message); write a new one for its namespace to --token-file or client.yaml, or restart "
            + "this command with a new token"
    }
}
