import DNSClient
import DNSWire
import NIOCore

/// Derives the findings of `regdns doctor` from the evidence, without any I/O.
struct Diagnosis {
    let evidence: Evidence

    var findings: [Finding] {
        let path: [Finding] = [nsswitch, resolvConf, resolved, dnsPort, server]
        let cause: Finding? = path.first { $0.status == .failed }
        return path + [upstreams, getaddrinfo(isExplained: cause != nil)]
            + (evidence.subject.map { [hostsOverride($0) ?? nameFailure($0) ?? nameResult($0)] } ?? [])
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

    /// A resolver that seems to forward the probe name and remove its private address.
    var filteringServer: SocketAddress? {
        guard evidence.test.isProbe else { return nil }
        return machine.servers.first {
            !ResolvConf.isResolvedStub($0) && response(of: $0).rcode == .noError && response(of: $0).addresses.isEmpty
        }
    }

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
        if lookupsWork, !lookups.isSlow { return Finding(.getaddrinfo, .ok, detail) }
        if lookups.isSlow { detail += lookups.didTimeOut ? "; the last one took too long" : ", but slowly" }
        let other: String =
            "look for a resolver that forwards \(domain) to other servers too, or a search domain with a wildcard"
        return Finding(
            .getaddrinfo, lookupsWork ? .warning : .failed, detail,
            remedy: isExplained
                ? "see the failed steps above" : lookups.isSlow ? delayRemedy(for: evidence.test.expected) : other)
    }

    func delayRemedy(for response: AddressResponse?) -> String {
        if response?.addresses.count ?? 0 > 100 {
            return "lookups are slow with this many addresses; pass the name of a smaller service, or limit "
                + "them with 'regdns policy SERVICE --max-answers N'"
        }
        if !machine.file.searchDomains.isEmpty, let server = evidence.server,
            evidence.externalResponses[server]?.rcode == nil
        {
            return "fix the upstreams, or lower 'options ndots' so that the search domains are not tried first"
        }
        return "look for a nameserver that is down, packet loss or an overloaded server"
    }
}
