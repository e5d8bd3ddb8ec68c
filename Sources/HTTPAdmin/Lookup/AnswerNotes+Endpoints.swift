import DNSServer
import DNSWire
import RegistryStore

/// An address that a proxy can send a service's requests to.
struct AnswerEndpoint: Hashable, Sendable {
    /// `IP:PORT`, or only the IP address if the instance has no port. An IPv6 address is in brackets.
    let address: String
    let priority: Int
    let weight: Int
}

extension AnswerNotes {
    /// Returns the addresses of the instances that an SRV response is drawn from, before max-answers and the message
    /// size limit it. They are sorted, so that an unchanged service gives the same list.
    func endpoints() -> [AnswerEndpoint] {
        let contents: Contents = contents
        var endpoints: [AnswerEndpoint] = []
        for candidate in contents.candidates {
            guard candidate.use.isAnswered,
                case .srv(let priority, _, let port, let target)? = candidate.records.first?.data
            else { continue }
            let registration: Registration = candidate.member.registration
            let addresses: [PlainRecord.Data] =
                registration.host.recordData.map { [$0] } ?? contents.hostAddresses[TreeName.folded(target)] ?? []
            // As in a weighted response, the addresses of a host name share its weight.
            let weight: Int = (registration.unscaledWeight + addresses.count - 1) / max(1, addresses.count)
            endpoints += addresses.map {
                AnswerEndpoint(address: Self.text($0.uncompressed, port: port), priority: Int(priority), weight: weight)
            }
        }
        return endpoints.sorted { ($0.address, $0.priority, $0.weight) < ($1.address, $1.priority, $1.weight) }
    }

    private static func text(_ address: [UInt8], port: UInt16) -> String {
        let host: String =
            address.count == 4
            ? RecordText.format(type: .a, rdata: address) : "[\(RecordText.format(type: .aaaa, rdata: address))]"
        return port == 0 ? host : "\(host):\(port)"
    }
}
