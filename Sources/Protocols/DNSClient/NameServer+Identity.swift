package import DNSWire

extension NameServer {
    /// Returns the server's version, such as `regdns 0.3.0`, or nil if it is not regdns.
    package func regdnsVersion() async throws(Failure) -> String? {
        try await chaosText("version.bind").flatMap { $0.hasPrefix("regdns") ? $0 : nil }
    }

    /// Returns the first domain of a regdns server, or nil if the server does not disclose it.
    package func regdnsDomain() async -> OwnerName? {
        try? await chaosText("domain.regdns").map { try OwnerName($0) }
    }

    private func chaosText(_ name: String) async throws(Failure) -> String? {
        guard let name = try? DomainName(name) else { return nil }
        let reply: Reply = try await query(Question(name: name, type: .txt, rrClass: .ch), over: .udp)
        return reply.message.answers.first { $0.type == .txt }.map {
            String(decoding: $0.rdata.dropFirst(), as: UTF8.self)
        }
    }
}
