import DNSClient
import DNSWire
import NIOCore

/// The step for systemd-resolved.
extension Diagnosis {
    /// The link of regdns-resolved.service, if it is configured.
    var ownLink: ResolvedScope? { machine.scopes.first { $0.link == "regdns" && !$0.servers.isEmpty } }

    var resolved: Finding {
        let stub: SocketAddress? = entryServer.flatMap { ResolvConf.isResolvedStub($0) ? $0 : nil }
        guard stub != nil || machine.usesResolvedModule else { return Finding(.resolved, .skipped, "not used") }
        let name: OwnerName = evidence.test.name
        let scopes: [ResolvedScope] = ResolvedScope.select(machine.scopes, for: name)
        let withRegdns: [ResolvedScope] = scopes.filter { $0.servers.contains(where: leadsToRegdns) }
        let reliable: ResolvedScope? = withRegdns.first { !$0.servers.contains(where: denies) }
        if let stub, !machine.usesResolvedModule || lookupsWork || evidence.testLookups.didTimeOut,
            case .silent(let why) = evidence.identities[stub]
        {
            return Finding(
                .resolved, lookupsWork ? .warning : .failed, "\(stub.shortText) \(why)",
                remedy: "run 'sudo systemctl restart systemd-resolved', and check its DNSStubListener= setting")
        }
        // This can work for days, until regdns restarts and systemd-resolved stays with the other server.
        if reliable == nil, let mixed = withRegdns.first {
            return Finding(
                .resolved, .failed,
                "\(mixed.title) mixes regdns with other servers, of which only one is used at a time, and "
                    + describe(mixed.servers.filter(denies)),
                remedy: routeRemedy)
        }
        if stub.map(leadsToRegdns) == true || lookupsWork {
            return Finding(
                .resolved, .ok, "sends \(domain) to regdns" + (reliable.map { " through \($0.title)" } ?? ""))
        }
        guard let scope = reliable ?? scopes.first, scope.matchLength(name) ?? 0 > 0 else {
            return Finding(.resolved, .failed, "has no route that sends \(domain) to regdns", remedy: routeRemedy)
        }
        guard reliable != nil else {
            return Finding(
                .resolved, .failed, "sends \(domain) to \(scope.title), where \(describe(scope.servers))",
                remedy: evidence.server == nil ? "see dns-port below" : routeRemedy)
        }
        guard dnsPort.status != .failed, canProve else {
            return Finding(.resolved, .ok, "sends \(domain) to \(scope.title)")
        }
        return Finding(
            .resolved, .failed, "routes \(domain) to regdns through \(scope.title), but its lookups fail",
            remedy: scope == ownLink
                ? "make your network manager ignore the links 'regdns*', and restart regdns-resolved"
                : "set DNSSEC=no and DNSOverTLS=no in /etc/systemd/resolved.conf, and restart systemd-resolved")
    }

    private var routeRemedy: String {
        let local: SocketAddress? = evidence.candidates.filter { $0.ipAddress == "127.0.0.1" && evidence.isRegdns($0) }
            .min { $0.port == 5354 && $1.port != 5354 }
        if let server = evidence.server, local == nil, !evidence.isServerLocal {
            return "put the lines '[Resolve]', 'DNS=', 'DNS=\(server.shortText)' and 'Domains=~\(domain)' in "
                + "/etc/systemd/resolved.conf.d/zz-regdns.conf, and restart systemd-resolved; "
                + "this replaces its other global servers"
        }
        let link: ResolvedScope? = ownLink
        var settings: [String] = []
        if let local, (link?.servers.first?.port ?? 5354) != local.port {
            settings.append("RESOLVED_DNS=\(local.hostPortText)")
        }
        let routed: [String] = link?.domains.map(\.textWithoutFinalDot) ?? ["skydns.local"]
        if !routed.contains(domain) {
            let domains: [String] = (link == nil ? [] : routed) + [domain]
            settings.append("RESOLVED_DOMAINS=\"\(domains.map { "~\($0)" }.joined(separator: " "))\"")
        }
        var steps: [String] = []
        if evidence.server != nil, local == nil { steps.append("add 127.0.0.1:5354 to the server's --dns") }
        if !settings.isEmpty { steps.append("set \(settings.joined(separator: " and ")) in /etc/regdns/environment") }
        steps.append(
            link != nil || machine.isLinkUnitEnabled
                ? "run 'sudo systemctl restart regdns-resolved', which needs iproute2"
                : "run 'sudo systemctl enable --now regdns-resolved'")
        return steps.joined(separator: ", then ")
    }
}
