import DNSServer
import DNSWire
import TSIG

/// One value of `--transfer`: a TSIG key, a network, or both.
struct TransferRule: Hashable, Sendable {
    let key: OwnerName?
    let network: IPNetwork?

    /// Parses `KEY`, `CIDR` or `KEY@CIDR`.
    static func parse(_ text: String) -> TransferRule? {
        if let network = IPNetwork.parse(text) { return TransferRule(key: nil, network: network) }
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard let key = parts.first.flatMap(TSIGKeyFile.keyName) else { return nil }
        guard parts.count == 2 else { return TransferRule(key: key, network: nil) }
        return IPNetwork.parse(parts[1]).map { TransferRule(key: key, network: $0) }
    }

    /// - Parameter signedWith: The key whose signature has been verified, or nil for an unsigned request.
    func allows(_ client: IPAddress, signedWith: OwnerName?) -> Bool {
        (key == nil || key == signedWith) && network?.contains(client) != false
    }
}
