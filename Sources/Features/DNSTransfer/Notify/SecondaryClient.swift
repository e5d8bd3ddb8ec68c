import DNSClient
import DNSWire
import NIOCore
import Settings
import TSIG

/// Sends single NOTIFY messages and SOA queries to secondaries, over UDP.
struct SecondaryClient: Sendable {
    enum Failure: Error, Equatable, CustomStringConvertible {
        case noResponse
        case rejected(RCODE)
        case signature(TSIGError)
        case missingKey(OwnerName)

        var description: String {
            switch self {
            case .noResponse: "it does not respond"
            case .rejected(let rcode): "it responded with \(rcode); check that it has the zone and accepts this primary"
            case .signature(let error): "TSIG failed with \(error); check that it has the same key and the same time"
            case .missingKey(let name): "the TSIG key \"\(name.textWithoutFinalDot)\" is not loaded"
            }
        }
    }

    let keyring: TSIGKeyring
    /// The addresses that the DNS server listens on.
    let listen: [SocketEndpoint]

    /// Notifies a secondary of a zone's SOA (RFC 1996 §3.7).
    func notify(_ secondary: Secondary, of soa: ResourceRecord) async throws(Failure) {
        var writer = ResponseWriter(
            limit: 1232, id: .random(in: .min ... .max), flags: .authoritative, opcode: .notify,
            question: Question(name: soa.owner, type: .soa))
        writer.append(.answer, soa)
        _ = try await exchange(writer.finish(), with: secondary)
    }

    /// Returns the serial of a secondary's copy of a zone, or nil if the response is not authoritative.
    func serial(of apex: OwnerName, at secondary: Secondary) async throws(Failure) -> Serial? {
        let question = Question(name: DomainName(apex), type: .soa)
        let query = ResponseWriter(limit: 512, id: .random(in: .min ... .max), flags: [], question: question).finish()
        let response = try await exchange(query, with: secondary)
        guard response.flags.contains(.authoritative) else { return nil }
        let soa = response.answers.first { $0.type == .soa && $0.owner.folded == apex }
        return soa.flatMap { try? SOAData(rdata: $0.rdata) }.map { Serial($0.serial) }
    }

    private func exchange(_ message: [UInt8], with secondary: Secondary) async throws(Failure) -> Message {
        var signed: TSIGRequest?
        if let name = secondary.key {
            guard let key = keyring.key(named: name) else { throw .missingKey(name) }
            signed = TSIGRequest(signing: message, with: key, now: keyring.clock())
        }
        let source = await secondary.source(among: listen)
        guard
            let response = await NameServer(secondary.address).exchange(
                datagram: signed?.bytes ?? message, from: source)
        else { throw .noResponse }
        do {
            _ = try signed?.verify(response: response.bytes, now: keyring.clock())
        } catch {
            throw .signature(error)
        }
        guard response.message.rcode == .noError else { throw .rejected(response.message.rcode) }
        return response.message
    }
}
