/// The minimum, maximum and current versions of the memberlist protocol and of the application ("delegate") protocol.
/// Encoded as the six bytes of `Vsn`.
package struct ProtocolVersions: Hashable, Sendable {
    package var protocolMin: UInt8
    package var protocolMax: UInt8
    package var protocolNow: UInt8
    package var delegateMin: UInt8
    package var delegateMax: UInt8
    package var delegateNow: UInt8

    package init(
        protocolMin: UInt8 = 1, protocolMax: UInt8 = 5, protocolNow: UInt8 = 2, delegateMin: UInt8 = 0,
        delegateMax: UInt8 = 0, delegateNow: UInt8 = 0
    ) {
        self.protocolMin = protocolMin
        self.protocolMax = protocolMax
        self.protocolNow = protocolNow
        self.delegateMin = delegateMin
        self.delegateMax = delegateMax
        self.delegateNow = delegateNow
    }

    /// Returns nil unless there are exactly six bytes. A shorter list crashes old peers, and a missing one blocks every
    /// later join.
    package init?(bytes: [UInt8]?) {
        guard let bytes, bytes.count == 6 else { return nil }
        self.init(
            protocolMin: bytes[0], protocolMax: bytes[1], protocolNow: bytes[2], delegateMin: bytes[3],
            delegateMax: bytes[4], delegateNow: bytes[5])
    }

    package var bytes: [UInt8] { [protocolMin, protocolMax, protocolNow, delegateMin, delegateMax, delegateNow] }

    /// Whether the protocol range is valid. memberlist ignores an alive message otherwise.
    package var isUsable: Bool { protocolMin > 0 && protocolMax > 0 && protocolMin <= protocolMax }

    /// Memberlist with the delegate versions unset.
    package static let plain = ProtocolVersions()
    /// serf 0.8 and later, and Consul's LAN pool.
    package static let serf = ProtocolVersions(delegateMin: 2, delegateMax: 5, delegateNow: 4)
}
