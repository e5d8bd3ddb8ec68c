import DNSWire
import NIOCore

/// Derives the findings of `regdns doctor` from the evidence, without any I/O.
struct Diagnosis {
    let evidence: Evidence

    var findings: [Finding] {
        let path: [Finding] = [nsswitch, resolvConf, resolved, dnsPort, server]
        let cause: Finding? = path.first { $0.status == .failed }
        return path + [upstreams, getaddrinfo(isExplained: cause != nil)] + (evidence.subject.map { [name($0)] } ?? [])
    }

    var machine: MachineResolver { evidence.machine }
    var domain: String { evidence.domain.textWithoutFinalDot }
    /// False if an older server has no instance whose address could identify it.
    var canProve: Bool { !evidence.test.expected.addresses.isEmpty }
    var lookupsWork: Bool { successCount == evidence.testLookups.count }
    private var successCount: Int { evidence.testLookups.results.count(where: evidence.test.expected.agrees) }

    func response(of address: SocketAddress) -> AddressResponse { evidence.testResponses[address] ?? AddressResponse() }

    /// Whether a server is regdns, or forwards the test name to it.
    func leadsToRegdns(_ address: SocketAddress) -> Bool {
        let response: AddressResponse = response(of: address)
        if address == evidence.server || evidence.test.expected.agrees(with: response.addresses) { return true }
        return evidence.isRegdns(address) && response.isAuthoritative || !canProve && response.rcode == .noError
    }

    /// Whether a server ends a lookup with a wrong result.
    func denies(_ address: SocketAddress) -> Bool { !leadsToRegdns(address) && response(of: address).isFinal }

    func describe(_ addresses: [SocketAddress]) -> String {
        addresses.map { "\($0.shortText) \(response(of: $0).summary)" }.joined(separator: ", and ")
    }

    private func getaddrinfo(isExplained: Bool) -> Finding {
        guard canProve else {
            return Finding(
                .getaddrinfo, .failed,
                "cannot be tested, because this version of the server needs an instance in \(domain)",
                remedy: "register a service, or pass the full name of one")
        }
        let lookups: SystemLookups = evidence.testLookups
        var detail: String = "\(successCount) of \(lookups.count) lookups in \(domain) reached regdns"
        if lookupsWork { return Finding(.getaddrinfo, .ok, detail) }
        if lookups.didTimeOut { detail += "; the last one took too long" }
        return Finding(
            .getaddrinfo, .failed, detail,
            remedy: isExplained
                ? "see the failed steps above"
                : "look for packet loss, a resolver that forwards \(domain) to other servers too, a search "
                    + "domain with a wildcard record, or an nscd that needs a restart")
    }

    private func name(_ subject: Evidence.Subject) -> Finding {
        let name: String = subject.name.textWithoutFinalDot
        let (lookups, direct) = (subject.lookups, subject.direct)
        let result: String = "\(name) resolves to \(AddressResponse.text(of: lookups.addresses))"
        let differs: Bool = direct?.agrees(with: lookups.addresses) == false
        let comparison: String = direct.map { "; regdns \($0.summary)" } ?? ""
        if let line = subject.hostsFileLine, lookups.failureCount == 0 {
            let detail: String = "\(result), and is on line \(line) of /etc/hosts"
            guard subject.name.isSubdomain(of: evidence.domain) || differs && direct?.isAuthoritative == true else {
                return Finding(.name, .ok, detail)
            }
            return Finding(
                .name, differs ? .failed : .warning, detail + comparison, remedy: "remove the name from /etc/hosts")
        }
        // The machine may resolve external names, and the target of an alias, without regdns.
        let isMissing: Bool = direct?.isAuthoritative == true && direct?.rcode == .nxDomain
        if isMissing || lookups.failureCount > 0 && (direct?.addresses.isEmpty ?? lookupsWork) {
            let detail: String = direct.map { "regdns \($0.summary) for \(name)" } ?? "\(name) does not resolve"
            let explanation: String = subject.explanation.prefix(3).joined(separator: " ")
            return Finding(
                .name, .failed, explanation.isEmpty ? detail : "\(detail): \(explanation)",
                remedy: "check the name with 'regdns list', and the details with 'regdns lookup \(name) --explain'")
        }
        let flush: String = "flush the caches on the way, for example with 'resolvectl flush-caches'"
        guard lookups.failureCount == 0 else {
            return Finding(
                .name, .failed, "\(lookups.failureCount) of \(lookups.count) lookups of \(name) failed\(comparison)",
                remedy: lookupsWork
                    ? "\(flush), and exempt the name from DNS rebinding protection" : "see the failed steps above")
        }
        if differs, direct?.isAuthoritative == true, direct?.addresses.isEmpty == false {
            return Finding(.name, .warning, result + comparison, remedy: flush)
        }
        guard let short = subject.unresolvedShortName else { return Finding(.name, .ok, result) }
        return Finding(
            .name, .warning, "\(result), but '\(short.textWithoutFinalDot)' alone does not",
            remedy: "use the full name in programs, or add \(domain) to the machine's search domains")
    }
}
