/// A name in uncompressed wire format: an `OwnerName` or a `DomainName`.
public protocol WireName: Sendable {
    /// The name in wire format, including the terminating zero octet.
    var wire: [UInt8] { get }
}

extension OwnerName: WireName {}
extension DomainName: WireName {}
