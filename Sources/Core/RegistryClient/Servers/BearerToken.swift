import Basics
import Synchronization

/// The token that the links to all servers of a cluster send. It is renewed after one of them has rejected it.
package final class BearerToken: Sendable {
    package typealias Renewer = @Sendable () async throws -> String

    private let text: Mutex<String?>
    private let renewer: Renewer?
    private let renewal: AsyncSemaphore = AsyncSemaphore(1)

    /// - Parameter text: Nil to send no token.
    package init(_ text: String?, renewedBy renewer: Renewer? = nil) {
        self.text = Mutex(text)
        self.renewer = renewer
    }

    package var current: String? { text.withLock { $0 } }

    /// Renews the token before a server has rejected it, if `isBetter` accepts the new one. A failure changes nothing,
    /// and is reported if it happens again after a rejection.
    package func renewEarly(if isBetter: (String) -> Bool) async {
        let old: String? = current
        guard let renewed = try? await renewer?(), ServerLink.isToken(renewed), isBetter(renewed) else { return }
        text.withLock { if $0 == old { $0 = renewed } }
    }

    /// Returns whether there is another token to try. Requests that were rejected together share one renewal.
    ///
    /// - Parameter failure: Creates the error for a renewal that has failed, given the reason.
    func renew(after rejected: String?, failure: (String) -> RegdnsError) async throws(RegdnsError) -> Bool {
        guard let renewer else { return false }
        return try await renewal.take { () async throws(RegdnsError) in
            guard current == rejected else { return true }
            let renewed: String
            do {
                renewed = try await renewer()
            } catch {
                throw failure("\(error)")
            }
            guard ServerLink.isToken(renewed) else { throw failure("the new one is not a single line of ASCII text") }
            text.withLock { $0 = renewed }
            return renewed != rejected
        }
    }
}
