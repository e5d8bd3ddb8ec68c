import Basics
import DNSClient
import DNSServer
import DNSWire
import NIOCore

/// Explains the responses that come from other servers.
extension Explainer {
    /// Forwards a query by the same rules as `DeferredAnswers`, and records where the response came from.
    func forward(_ query: DeferredQuery, _ notes: AnswerNotes) async -> ForwardOutcome {
        // Try UDP first, as for most clients, because not every server supports TCP.
        guard var request = ForwardRequest(query: query.bytes, transport: .udp, limit: WireFormat.maxTCPSize) else {
            return .failure(.formErr, nil)
        }
        let (snapshot, forwarder) = (deferred.snapshot, deferred.forwarder)
        request.rotatesAddresses = snapshot.rotatesAddresses
        if let zone = deferred.stubs?.zone(for: notes.queryName, caller: notes.caller) {
            let servers = zone.servers.map { HostPort.text($0.ipAddress ?? "?", $0.port ?? 0) }.joined(separator: ", ")
            notes.note(
                .forward,
                "\(notes.text(notes.queryName)) is in the stub zone \(zone.name.textWithoutFinalDot), which is "
                    + "forwarded to \(servers).")
            notes.setSource(.forward)
            return await forwarder.forward(request, to: zone)
        }
        let route = forwarder.route(for: request.question.name.folded)
        noteRoute(route, snapshot, notes)
        noteAccess(snapshot, notes)
        let origin = forwarder.origin(of: request)
        if case .respond(let outcome) = deferred.decision(for: request, of: query, snapshot) {
            if case .failure(.noError, _) = outcome { noteOrigin(.name(isShort: true), notes) }
            return outcome
        }
        let (outcome, server) = await forwarder.trace(request, to: nil)
        if let origin {
            noteOrigin(origin, notes)
        } else {
            notes.setSource(.forward)
            notes.note(.forward, "The query was forwarded to \(Self.text(server.map { [$0] } ?? route.servers)).")
        }
        return outcome
    }

    /// Records which rule selects the servers for the query name.
    private func noteRoute(_ route: ForwardRoute, _ snapshot: DeferredAnswers.Snapshot, _ notes: AnswerNotes) {
        let name = notes.text(notes.queryName)
        let router = snapshot.router
        if router.zones.number(of: notes.queryName, router.table) != nil {
            notes.note(.forward, "\(name) is resolved for clients that are allowed recursion; others get a referral.")
        } else if route.zone == nil {
            notes.note(.domain, "\(name) is outside this server's domains and zones.")
        }
        guard let zone = route.zone, snapshot.allows(notes.caller.client) else { return }
        notes.note(
            .forward,
            "\(name) is in the forward zone \(zone.textWithoutFinalDot), which is forwarded to "
                + "\(Self.text(route.servers)) (--forward-zone).")
    }

    private func noteAccess(_ snapshot: DeferredAnswers.Snapshot, _ notes: AnswerNotes) {
        guard !snapshot.clients.isEmpty else {
            return notes.note(.access, "No client may resolve external names through this server (--allow-recursion).")
        }
        notes.note(
            .access, "Only clients in \(Self.text(snapshot.clients)) may resolve external names (--allow-recursion).")
        let bytes = notes.caller.client.octets
        if !snapshot.allows(notes.caller.client), let own = IPNetwork(octets: bytes, prefixLength: 8 * bytes.count) {
            notes.note(.access, "Your address, \(own), is not allowed.")
        }
    }

    /// Records the origin of a result that needed no upstream query.
    private func noteOrigin(_ origin: ForwardOrigin, _ notes: AnswerNotes) {
        let name = notes.text(notes.queryName)
        switch origin {
        case .name(let isShort):
            notes.setSource(.local)
            notes.note(
                .forward,
                isShort
                    ? "\(name) has too few labels to be forwarded (--ndots)."
                    : "\(name) is a special-use name that is never forwarded.")
        case .cached(nil, let seconds, _):
            // Only a failure is cached without a server.
            notes.setSource(.cache)
            notes.note(
                .forward,
                "This query failed upstream \(seconds) s ago. The failure is cached, so the query was not sent again "
                    + "(regdns cache flush \(name) removes it).")
        case .cached(let server?, let seconds, let isExpired):
            notes.setSource(.cache)
            let state = isExpired ? "; it has expired, but no upstream provided a newer one" : ""
            notes.note(.forward, "This response from \(server) was cached \(seconds) s ago\(state).")
        }
    }

    private static func text(_ servers: [UpstreamAddress]) -> String {
        if servers.isEmpty { return "no server, because no usable upstream is configured" }
        return servers.map(\.description).joined(separator: ", ")
    }
}
