/// The label and encryption settings applied to every packet and stream.
package struct GossipSecurity: Hashable, Sendable {
    package static let maxLabelBytes = 255

    package var keys: KeyRing
    /// Empty for no label, as in serf and in memberlist before 0.3.0.
    package let label: [UInt8]
    /// If false, plaintext input is accepted even with keys. Used while rolling out encryption.
    package var verifiesIncoming: Bool
    /// If false, output is sent in plaintext even with keys. Used while rolling out encryption.
    package var sealsOutgoing: Bool
    /// The encryption format. Version 0 is only for protocol 1.
    package var sealVersion: Sealing.Version
    /// Whether to treat unlabelled input as having this node's label and reject labelled input. For use behind a proxy
    /// that strips the label.
    package var skipsInboundLabelCheck: Bool
    /// A label that input may have if `label` is empty. The driver adds it to output, and it is not authenticated.
    package var mark: ClusterMark?

    /// Returns nil if the label is longer than 255 bytes.
    package init?(
        keys: KeyRing = KeyRing(), label: [UInt8] = [], verifiesIncoming: Bool = true, sealsOutgoing: Bool = true,
        sealVersion: Sealing.Version = .plain, skipsInboundLabelCheck: Bool = false
    ) {
        guard label.count <= Self.maxLabelBytes else { return nil }
        self.keys = keys
        self.label = label
        self.verifiesIncoming = verifiesIncoming
        self.sealsOutgoing = sealsOutgoing
        self.sealVersion = sealVersion
        self.skipsInboundLabelCheck = skipsInboundLabelCheck
    }

    /// Creates settings without keys or a label.
    package init() {
        keys = KeyRing()
        label = []
        verifiesIncoming = true
        sealsOutgoing = true
        sealVersion = .plain
        skipsInboundLabelCheck = false
    }

    /// The key that encrypts output, or nil if output is plaintext.
    var sealingKey: GossipKey? { sealsOutgoing ? keys.primary : nil }

    /// The maximum bytes that the label and encryption add to a packet.
    package var packetOverhead: Int {
        labelHeader.count + (mark?.header.count ?? 0) + (sealingKey == nil ? 0 : sealVersion.overhead)
    }

    /// The prefix of every packet and outbound stream. Empty without a label.
    package var labelHeader: [UInt8] {
        label.isEmpty ? [] : [MessageType.label.rawValue, UInt8(clamping: label.count)] + label
    }

    /// Verifies the label header and returns the bytes after it.
    ///
    /// - Throws: `truncated` if the header is incomplete, or `wrongLabel`.
    func stripLabel(_ bytes: ArraySlice<UInt8>) throws(GossipWireError) -> ArraySlice<UInt8> {
        var rest = bytes
        var found: ArraySlice<UInt8> = []
        if bytes.first == MessageType.label.rawValue {
            guard let count = bytes.dropFirst().first.map({ Int($0) }) else { throw .truncated(needed: 2) }
            guard count > 0 else { throw .wrongLabel }
            guard bytes.count >= 2 + count else { throw .truncated(needed: 2 + count) }
            found = bytes.dropFirst(2).prefix(count)
            rest = bytes.dropFirst(2 + count)
        }
        if let mark, found.elementsEqual(mark.text.utf8) { return rest }
        guard found.elementsEqual(skipsInboundLabelCheck ? [] : label) else { throw .wrongLabel }
        return rest
    }
}
