import DNSClient
import DNSWire
import NIOCore

/// What one DNS server returns for the addresses of a name.
struct AddressResponse: Sendable {
    /// Nil if the server did not respond.
    var rcode: RCODE?
    var addresses: Set<String> = []
    var isAuthoritative: Bool = false
    /// The reason for an error (RFC 8914).
    var extendedError: ExtendedErrorCode?
    /// Whether the name may have other addresses than these.
    var isSample: Bool = false
    /// Completes a sentence that starts with the server's address.
    var summary: String = "did not respond"

    /// Whether a resolver accepts the response instead of trying its next server.
    var isFinal: Bool { rcode == .noError || rcode == .nxDomain }

    /// Sends several copies of each query, which tolerates a lost packet and reveals a policy that selects addresses.
    static func query(_ name: OwnerName, at address: SocketAddress, timeout: Duration) async -> AddressResponse {
        let server = NameServer(address, timeout: timeout)
        let types: [RRType] = [.a, .a, .a, .aaaa, .aaaa]
        let results: [Int: Result<Message, NameServer.Failure>] = await types.indices.concurrently { index in
            do throws(NameServer.Failure) {
                return .success(
                    try await server.query(Question(name: DomainName(name), type: types[index]), over: .udp).message)
            } catch {
                return .failure(error)
            }
        }
        let messages: [Message] = types.indices.compactMap { try? results[$0]?.get() }
        var response = AddressResponse()
        guard let first = messages.first else {
            if case .failure(let error) = results[0] { response.summary = error.description }
            return response
        }
        let sets: [Set<String>] = messages.map { message in
            Set(
                message.answers.filter { types.contains($0.type) }.map {
                    RecordText.format(type: $0.type, rdata: $0.rdata)
                })
        }
        response.rcode = first.rcode
        response.addresses = Set(sets.joined())
        response.isAuthoritative = first.flags.contains(.authoritative)
        response.extendedError = first.edns?.options.first { $0.code == .extendedError }.map {
            ExtendedErrorCode(rawValue: $0.data.prefix(2).reduce(0) { $0 << 8 | UInt16($1) })
        }
        let familyCount: Int = Set(response.addresses.map { $0.contains(":") }).count
        response.isSample =
            Set(sets).subtracting([[]]).count > familyCount || messages.contains { $0.flags.contains(.truncated) }
        response.summary = "returns " + (first.rcode == .noError ? text(of: response.addresses) : first.rcode.name)
        return response
    }

    /// Whether `others` can be the same name's addresses.
    func agrees(with others: Set<String>) -> Bool { isSample ? !others.isEmpty : !addresses.isDisjoint(with: others) }

    static func text(of addresses: Set<String>) -> String {
        guard !addresses.isEmpty else { return "no address" }
        let shown: ArraySlice<String> = addresses.sorted().prefix(3)
        return shown.joined(separator: ", ")
            + (addresses.count > shown.count ? " and more" : "")
    }
}

extension NameServer {
    init(_ address: SocketAddress, timeout: Duration) {
        self.init(address)
        (attempts, attemptTimeout) = (1, timeout)
    }
}
