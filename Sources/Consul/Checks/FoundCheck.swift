package import HTTPServer
package import JSON
import RegistryStore

/// A check of a service that a catalog has found, and no client of Consul has registered. The same rules hold for it;
/// whoever runs it keeps its status.
package struct FoundCheck: Sendable {
    /// What the service is asked how often; nil: it sends heartbeats.
    package let question: (text: CheckQuestion, interval: Duration)?
    /// How long a heartbeat counts.
    package let ttl: Duration?
    /// Whether it is well before anything is known of it.
    package let startsWell: Bool
    /// How long the service stays when it is ill; nil: for ever.
    package let deregisterAfter: Duration?

    /// - Parameters:
    ///   - check: as clients register one.
    ///   - address: that of the service, which alone may be asked.
    package init(_ check: JSONValue, at address: String) throws(APIError) {
        let check = try Check(try ServiceRecord.members(of: check.serialized()), id: "", name: "", isOfAgent: true)
        startsWell = check.status != .critical
        deregisterAfter = check.deregisterAfter.map { .milliseconds($0) }
        ttl = check.ttl.map { .milliseconds($0) }
        guard ttl == nil else {
            question = nil
            return
        }
        guard let question = CheckQuestion(check) else {
            throw APIError(.badRequest, "Invalid check", detail: "expected host:port to probe")
        }
        // Catalogs look at what runs here.
        try question.check(isAt: address, isFromHere: true)
        self.question = (question, question.interval)
    }
}

extension CheckOutcome {
    package var isCritical: Bool { status == .critical }
}
