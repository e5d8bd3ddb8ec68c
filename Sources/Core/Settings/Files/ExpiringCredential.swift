import Basics

/// A certificate or a token that has an expiry time. It holds no secret.
package struct ExpiringCredential: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case certificate
        case authority = "ca"
        case siteToken = "site_token"
        case clientToken = "client_token"
    }

    package enum Name: Hashable, Sendable {
        /// A text that starts a sentence, such as a flag and its file.
        case text(String)
        /// The claims of a token that this node has accepted.
        case holder(subject: String?, namespace: String)
    }

    /// The notice period of certificates, in seconds.
    package static let certificateNotice: Int64 = 14 * 86_400

    package let kind: Kind
    package let name: Name
    /// The expiry time in Unix seconds.
    package let expiry: Int64
    /// The Unix seconds in which it is reported.
    package var reportedDuring: ClosedRange<Int64>
    /// Whether it is a short-lived token, whose expiry is routine. It is listed, but is not a problem.
    package var isShortLived: Bool = false

    /// - Parameter notice: How many seconds before `expiry` the reporting starts.
    package init(_ kind: Kind, _ name: Name, expiry: Int64, notice: Int64 = certificateNotice) {
        self.kind = kind
        self.name = name
        self.expiry = expiry
        reportedDuring = (expiry - notice)...Int64.max
    }

    package var isToken: Bool { kind == .siteToken || kind == .clientToken }

    /// The expiry time in the format of RFC 3339.
    package var expiryText: String { CivilTime(unixMilliseconds: expiry * 1_000).rfc3339 }

    /// Names the credential and its expiry time.
    ///
    /// - Parameter now: The Unix time in seconds.
    package func message(now: Int64) -> String {
        "\(nameText) \(expiry > now ? "expires" : "expired") at \(expiryText)"
    }

    private var nameText: String {
        switch name {
        case .text(let text): return text
        case .holder(let subject, let namespace):
            let holder: String = subject.map { "of \(PlainText.quoted($0))" } ?? "without a subject"
            return "a \(kind == .siteToken ? "peer site's " : "")token \(holder) in namespace "
                + PlainText.quoted(namespace)
        }
    }
}
