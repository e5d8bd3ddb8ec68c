import DNSClient
import DNSWire

/// Notes about names that the hosts files or other servers resolve.
extension AnswerNotes {
    /// Records that a name is in the hosts files.
    func note(_ answer: HostsAnswer, at name: [UInt8]) {
        if name == question { setSource(.hosts) }
        note(.record, "\(text(name)) is listed in \(answer.location), which overrides all other records (--hosts).")
    }

    /// Records how the target of an alias was resolved by another server.
    func note(target: [UInt8], route: Route, answer: ExternalAnswer) {
        let result =
            answer.rcode == .servFail
            ? "gave no usable response"
            : "responded with \(answer.rcode.name)" + (answer.server.map { " (\($0))" } ?? "")
        note(.forward, "\(text(target)) is resolved by \(description(of: route)), which \(result).")
    }

    /// Records why the target of an alias was not resolved.
    func note(unresolved target: [UInt8], route: Route) {
        guard route.isExternal else {
            return note(
                .forward, "\(text(target)) is not resolved, because no server is configured for it (--forward).")
        }
        note(.access, "\(text(target)) is not resolved, because your address is not allowed (--allow-recursion).")
    }

    private func description(of route: Route) -> String {
        switch route {
        case .hosts: "the hosts files"
        case .zone: "this server"
        case .stubZone(let zone): "the servers of the stub zone \(zone.name.textWithoutFinalDot)"
        case .forwardZone(let apex): "the servers of the forward zone \(text(apex))"
        case .upstreams: "the upstream servers"
        case .unavailable: "no server"
        }
    }
}
