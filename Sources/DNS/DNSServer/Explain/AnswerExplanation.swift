package import DNSWire
package import RegistryStore

/// A DNS response together with the reasons for it.
package struct AnswerExplanation: Sendable {
    /// The origin of a response.
    package enum Source: String, CaseIterable, Sendable {
        /// The registry, including negative responses for its domains.
        case registry
        /// A zone file.
        case zone
        /// A hosts file.
        case hosts
        /// Kubernetes cluster DNS.
        case kubernetes
        /// An upstream or stub zone server.
        case forward
        /// The cache of upstream responses.
        case cache
        /// Built-in data, such as `localhost`.
        case local
        /// The query was refused or failed.
        case none
    }

    /// The response as it would be sent over TCP.
    package let message: Message
    package let source: Source
    package let reasons: [AnswerReason]
}

/// One human-readable reason for a response.
package struct AnswerReason: Sendable {
    /// The topic of a reason. The raw values are stable identifiers for programs.
    package enum Subject: String, CaseIterable, Sendable {
        /// The domain or zone that the name is in.
        case domain
        /// How the name maps to its data.
        case name
        /// A registration that is included in the response.
        case instance
        /// A registration that is omitted.
        case leftOut = "left_out"
        /// An instance's health state, its drain, or one of its checks.
        case health
        /// What a routing policy did.
        case policy
        /// Records of a zone file.
        case record
        /// An alias that was followed.
        case alias
        /// Sampling or truncation of a large set.
        case part
        /// How long the answer may be cached.
        case ttl
        /// Forwarding.
        case forward
        /// Client restrictions.
        case access
        /// Why there are no records.
        case nothing
    }

    package let subject: Subject
    package let text: String
    /// The registration that it is about.
    package let entry: Entry?

    init(_ subject: Subject, _ text: String, entry: Entry? = nil) {
        self.subject = subject
        self.text = text
        self.entry = entry
    }
}
