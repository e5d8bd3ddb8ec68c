import DNSClient
import DNSWire
import NIOCore

/// The steps between a program and the DNS port.
extension Diagnosis {
    var nsswitch: Finding {
        let line: String = "hosts: " + machine.sources.map(\.description).joined(separator: " ")
        guard machine.dnsSource != nil || lookupsWork else {
            return Finding(
                .nsswitch, .failed, "'\(line)' has no source that uses DNS",
                remedy: "add 'dns' to that line of /etc/nsswitch.conf")
        }
        // Whether a source claims a name depends on its version and settings, so only a failed lookup can show it.
        let blocker: HostsSource? = machine.sources.prefix { $0 != machine.dnsSource }.first {
            $0.canEndLookup && $0.name != "resolve" && (!$0.name.hasSuffix("_minimal") || isMulticastDomain)
        }
        guard let blocker, let source = machine.dnsSource, canProve, evidence.testLookups.addresses.isEmpty,
            ![resolvConf, resolved, dnsPort].contains(where: { $0.status == .failed })
        else { return Finding(.nsswitch, .ok, line) }
        return Finding(
            .nsswitch, .failed, "'\(blocker)' ends lookups in \(domain) before they reach DNS",
            remedy:
                "remove '[\(blocker.actions)]' from the hosts line of /etc/nsswitch.conf, "
                + "or move '\(source.name)' before '\(blocker.name)'"
        )
    }

    private var isMulticastDomain: Bool { ".\(domain)".hasSuffix(".local") }

    // MARK: resolv.conf

    var resolvConf: Finding {
        var finding: Finding = nameserverOrder
        if finding.status == .ok, !machine.isFilePublic {
            finding = Finding(
                .resolvConf, machine.nameservers.map(\.shortText) == ["127.0.0.1"] ? .warning : .failed,
                "ordinary users cannot read the file", remedy: "run 'sudo chmod a+r /etc/resolv.conf'")
        }
        finding.detail = ([finding.detail] + machine.fileProblems.prefix(3)).joined(separator: "; ")
        if finding.status == .failed, machine.usesResolvedModule {
            finding.status = .warning
            finding.detail += "; this affects only programs that bypass nsswitch.conf"
        }
        return finding
    }

    /// The first server that is meant to lead to regdns. Whether systemd-resolved does is the next step.
    private var entryServer: SocketAddress? {
        machine.nameservers.first { leadsToRegdns($0) || ResolvConf.isResolvedStub($0) && denies($0) }
            ?? machine.nameservers.first(where: ResolvConf.isResolvedStub)
    }

    private var nameserverOrder: Finding {
        guard let entry = entryServer else {
            return Finding(
                .resolvConf, .failed, "no nameserver resolves \(domain): \(describe(machine.nameservers))",
                remedy: nameserverRemedy)
        }
        let earlier: [SocketAddress] = Array(machine.nameservers.prefix { $0 != entry })
        let others: [SocketAddress] = machine.nameservers.filter { $0 != entry && !leadsToRegdns($0) }
        // The C library skips a server that fails, which is harmless unless it has to wait.
        func severity(_ servers: [SocketAddress]) -> Finding.Status {
            servers.contains(where: denies) || evidence.testLookups.didTimeOut ? .failed : .warning
        }
        if machine.file.rotates, !others.isEmpty {
            return Finding(
                .resolvConf, severity(others),
                "'options rotate' spreads lookups over all nameservers, and \(describe(others))",
                remedy:
                    "remove 'rotate' from /etc/resolv.conf, or list only regdns there "
                    + "and the upstreams in its --forward"
            )
        }
        guard earlier.isEmpty else {
            return Finding(
                .resolvConf, severity(earlier),
                "\(entry.shortText) is not the first nameserver, and \(describe(earlier))",
                remedy: "make 'nameserver \(entry.shortText)' the first line of /etc/resolv.conf")
        }
        let role: String =
            ResolvConf.isResolvedStub(entry)
            ? "is systemd-resolved" : evidence.isRegdns(entry) ? "is regdns" : "forwards \(domain) to regdns"
        return Finding(.resolvConf, .ok, "nameserver \(entry.shortText) \(role)")
    }

    private var nameserverRemedy: String {
        guard let server = evidence.server else {
            return "once regdns responds, make its address the first nameserver in /etc/resolv.conf"
        }
        if let local = machine.nameservers.first, local.isLoopback, response(of: local).rcode != nil {
            return
                "another resolver has port 53 of \(local.shortText); make it forward \(domain) "
                + "to \(server.hostPortText), without "
                + "DNSSEC validation or rebinding protection (see the examples in /usr/share/regdns)"
        }
        var standard: SocketAddress = evidence.candidates.first { $0.port == 53 && evidence.isRegdns($0) } ?? server
        standard.port = 53
        let edit: String = "make 'nameserver \(standard.shortText)' the first line of /etc/resolv.conf"
        if evidence.isRegdns(standard) { return edit }
        return "programs query only port 53, so add \(standard.hostPortText) to the server's --dns"
            + (machine.file.nameservers.first == standard ? "" : ", and \(edit)")
    }

    // MARK: systemd-resolved

    var resolved: Finding {
        let stub: SocketAddress? = entryServer.flatMap { ResolvConf.isResolvedStub($0) ? $0 : nil }
        guard stub != nil || machine.usesResolvedModule else { return Finding(.resolved, .skipped, "not used") }
        let name: OwnerName = evidence.test.name
        let scopes: [ResolvedScope] = ResolvedScope.select(machine.scopes, for: name)
        let withRegdns: [ResolvedScope] = scopes.filter { $0.servers.contains(where: leadsToRegdns) }
        let reliable: ResolvedScope? = withRegdns.first { !$0.servers.contains(where: denies) }
        if let stub, !machine.usesResolvedModule, case .silent(let why) = evidence.identities[stub] {
            return Finding(
                .resolved, .failed, "\(stub.shortText) \(why)",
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
            .resolved, .failed, "\(scope.title) has regdns, but lookups in \(domain) fail",
            remedy: "turn off DNSSEC= and DNSOverTLS= for it, and run 'sudo systemctl restart systemd-resolved'")
    }

    private var routeRemedy: String {
        let local: SocketAddress? = evidence.candidates.filter { $0.ipAddress == "127.0.0.1" && evidence.isRegdns($0) }
            .min { $0.port == 5354 && $1.port != 5354 }
        if let server = evidence.server, local == nil {
            return "put the lines '[Resolve]', 'DNS=', 'DNS=\(server.shortText)' and 'Domains=~\(domain)' in "
                + "/etc/systemd/resolved.conf.d/zz-regdns.conf, and restart systemd-resolved"
        }
        let link: ResolvedScope? = machine.scopes.first { $0.link == "regdns" }
        var settings: [String] = []
        if let local, (link?.servers.first?.port ?? 5354) != local.port {
            settings.append("RESOLVED_DNS=\(local.hostPortText)")
        }
        let routed: [String] = link?.domains.map(\.textWithoutFinalDot) ?? ["skydns.local"]
        if !routed.contains(domain) {
            let domains: [String] = (link == nil ? [] : routed) + [domain]
            settings.append("RESOLVED_DOMAINS=\"\(domains.map { "~\($0)" }.joined(separator: " "))\"")
        }
        let command: String = "run 'sudo systemctl \(link == nil ? "enable --now" : "restart") regdns-resolved'"
        return settings.isEmpty
            ? command : "set \(settings.joined(separator: " and ")) in /etc/regdns/environment, and \(command)"
    }
}
