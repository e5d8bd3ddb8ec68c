import DNSClient
import DNSWire
import NIOCore

/// The steps for the C library's files.
extension Diagnosis {
    private static let dnsmasqFolder: String = "/etc/NetworkManager/dnsmasq.d"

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
        if finding.status == .ok || machine.file.nameservers.isEmpty, !machine.isFilePublic {
            finding = Finding(
                .resolvConf, lookupsWork && machine.nameservers.map(\.shortText) == ["127.0.0.1"] ? .warning : .failed,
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
    var entryServer: SocketAddress? {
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
                remedy: steps(toPrepend: entry))
        }
        if machine.isEditedManually {
            return Finding(
                .resolvConf, .warning, "nameserver \(entry.shortText) was added manually to a generated file",
                remedy: steps(toPrepend: entry))
        }
        let role: String =
            ResolvConf.isResolvedStub(entry)
            ? "is systemd-resolved" : evidence.isRegdns(entry) ? "is regdns" : "forwards \(domain) to regdns"
        return Finding(.resolvConf, .ok, "nameserver \(entry.shortText) \(role)")
    }

    private func steps(toPrepend server: SocketAddress) -> String {
        machine.writer.map { "\($0.steps(toPrepend: server)) (\($0.rawValue) overwrites /etc/resolv.conf)" }
            ?? "make 'nameserver \(server.shortText)' the first line of /etc/resolv.conf"
    }

    private var nameserverRemedy: String {
        if machine.bypassesResolved {
            return "the file bypasses systemd-resolved, so run "
                + "'sudo ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf'"
        }
        let filter: String? = filteringServer.map {
            "if \($0.shortText) forwards \(domain) to regdns, exempt that domain from its DNS rebinding protection"
        }
        return [filter, nameserverChange].compactMap { $0 }.joined(separator: "; otherwise ")
    }

    private var nameserverChange: String {
        guard let server = evidence.server else {
            return machine.fileProblems.isEmpty
                ? "check that the first nameserver in /etc/resolv.conf is regdns, and see dns-port below"
                : "correct /etc/resolv.conf, whose first line should be 'nameserver' and the IP address of regdns"
        }
        if let local = machine.nameservers.first, local.isLoopback, response(of: local).rcode != nil {
            return "make the other resolver on \(local.hostPortText) forward \(domain) to \(server.hostPortText), "
                + "without DNSSEC validation (see the examples in /usr/share/regdns)"
                + (machine.writer == .networkManager ? "; NetworkManager's dnsmasq reads \(Self.dnsmasqFolder)" : "")
        }
        var standard: SocketAddress = evidence.candidates.first { $0.port == 53 && evidence.isRegdns($0) } ?? server
        standard.port = 53
        let edit: String = steps(toPrepend: standard)
        if evidence.isRegdns(standard) { return edit }
        return "programs query only port 53, so add \(standard.hostPortText) to the server's --dns"
            + (machine.file.nameservers.first == standard ? "" : ", and \(edit)")
    }
}
