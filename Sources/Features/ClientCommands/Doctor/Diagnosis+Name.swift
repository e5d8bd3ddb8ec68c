import DNSWire
import NIOCore

/// The step for the name on the command line.
extension Diagnosis {
    func hostsOverride(_ subject: Evidence.Subject) -> Finding? {
        guard let line = subject.hostsFileLine, subject.lookups.failureCount == 0 else { return nil }
        let detail: String = "\(subject.result), and is on line \(line) of /etc/hosts"
        guard subject.name.isSubdomain(of: evidence.domain) || subject.differs else {
            return Finding(.name, .ok, detail)
        }
        return Finding(
            .name, subject.differs ? .failed : .warning, detail + subject.comparison,
            remedy: "remove the name from /etc/hosts")
    }

    func nameFailure(_ subject: Evidence.Subject) -> Finding? {
        let (name, lookups, direct) = (subject.text, subject.lookups, subject.direct)
        let nodes: [SocketAddress: AddressResponse] = subject.atNodes.merging(
            evidence.server.flatMap { server in direct.map { [server: $0] } } ?? [:]
        ) { $1 }
        if lookups.failureCount > 0, let lacking = nodes.first(where: { $1.isAuthoritative && $1.rcode == .nxDomain }),
            let having = nodes.first(where: { !$1.addresses.isEmpty })
        {
            return Finding(
                .name, .failed, "regdns at \(having.key.shortText) has \(name), but not at \(lacking.key.shortText)",
                remedy: "check with 'regdns members' that both servers are in one cluster")
        }
        // The machine may resolve external names, and the target of an alias, without regdns.
        let isMissing: Bool = direct?.isAuthoritative == true && direct?.rcode == .nxDomain
        if isMissing, lookups.failureCount == 0, evidence.isServerGuessed {
            return Finding(
                .name, .warning, "\(subject.result), but the regdns on this machine does not have it",
                remedy: "if this machine uses another regdns, pass its address with --dns; otherwise \(cacheRemedy)")
        }
        if isMissing || lookups.failureCount > 0 && (direct?.addresses.isEmpty ?? lookupsWork) {
            let detail: String = direct.map { "regdns \($0.summary) for \(name)" } ?? "\(name) does not resolve"
            let explain: String = "run 'regdns lookup \(name) --explain'"
            guard direct?.isAuthoritative == true || subject.name.isSubdomain(of: evidence.domain) else {
                return Finding(.name, .failed, detail, remedy: "service names end in \(domain); otherwise \(explain)")
            }
            let explanation: String = subject.explanation.prefix(3).joined(separator: " ")
            return Finding(
                .name, .failed, explanation.isEmpty ? detail : "\(detail): \(explanation)",
                remedy: "check with 'regdns list' that the service is registered and healthy, or \(explain)")
        }
        guard lookups.failureCount > 0 else { return nil }
        let problem: String =
            lookups.didTimeOut
            ? "a lookup of \(name) took too long"
            : "\(lookups.failureCount) of \(lookups.count) lookups of \(name) failed"
        let remedy: String =
            lookups.didTimeOut
            ? delayRemedy(for: direct) : "\(cacheRemedy); a resolver's rebinding protection can also cause this"
        return Finding(
            .name, .failed, problem + subject.comparison, remedy: lookupsWork ? remedy : "see the failed steps above")
    }

    /// Describes a name that resolves.
    func nameResult(_ subject: Evidence.Subject) -> Finding {
        // A routing policy can have the same effect as a stale cache.
        if subject.differs, subject.direct?.addresses.isEmpty == false {
            return Finding(.name, .warning, subject.result + subject.comparison, remedy: cacheRemedy)
        }
        if !machine.hasIPv6, subject.lookups.addresses.allSatisfy({ $0.contains(":") && $0 != "::1" }) {
            return Finding(
                .name, .failed, "\(subject.result), which most programs ignore on a machine without IPv6",
                remedy: "register an IPv4 address too, or give this machine an IPv6 address")
        }
        guard let short = subject.unresolvedShortName else { return Finding(.name, .ok, subject.result) }
        let search: String =
            ownLink == nil
            ? "add \(domain) to the machine's search domains"
            : "set RESOLVED_DOMAINS=\(domain) in /etc/regdns/environment and restart regdns-resolved"
        return Finding(
            .name, .warning, "\(subject.result), but '\(short.textWithoutFinalDot)' alone does not",
            remedy: "use the full name in programs, or \(search)")
    }

    private var cacheRemedy: String {
        let wait: String = "wait for cached responses to expire"
        if machine.hasNameCache { return "\(wait), or run 'sudo nscd --invalidate hosts'" }
        if !machine.scopes.isEmpty { return "\(wait), or run 'resolvectl flush-caches'" }
        guard let resolver = machine.nameservers.first, !evidence.isRegdns(resolver) else { return wait }
        return "\(wait), or flush the cache of \(resolver.shortText)"
    }
}

extension Evidence.Subject {
    fileprivate var text: String { name.textWithoutFinalDot }
    fileprivate var result: String { "\(text) resolves to \(AddressResponse.text(of: lookups.addresses))" }
    fileprivate var comparison: String { direct.map { "; regdns \($0.summary)" } ?? "" }
    /// Whether programs get other addresses than those that regdns has for one of its own names.
    fileprivate var differs: Bool { direct.map { $0.isAuthoritative && !$0.agrees(with: lookups.addresses) } ?? false }
}
