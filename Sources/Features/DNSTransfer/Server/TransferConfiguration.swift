import DNSServer
import DNSWire
package import Settings
import TSIG

/// The values of `TransferSettings`.
package struct TransferConfiguration: Sendable {
    let rules: [TransferRule]
    let secondaries: [Secondary]
    /// The SOA refresh interval of zones without a file, in seconds.
    let refresh: UInt32
    let nodeID: UInt8?
    let maxRRsetSize: Int
    /// The TSIG keys that the settings name, each with the location of its setting.
    private let keys: [(name: OwnerName, location: String)]
    private let keyFiles: TSIGConfiguration

    private static let refreshRange = 1...86_400

    package init(_ values: SettingValues) throws(UserError) {
        func location(_ spec: SettingSpec) -> String { values.location(of: spec.name) }
        rules = values.list(TransferSettings.clients)
        var seen: Set<Secondary> = []
        secondaries = values.list(TransferSettings.notify).filter { seen.insert($0).inserted }
        nodeID = values.value(TransferSettings.nodeID).map { UInt8(clamping: $0) }
        maxRRsetSize = values.value(TransferSettings.maxRRsetSize) ?? ZoneSnapshotter.defaultMaxRRsetSize
        let refresh = values.value(TransferSettings.refresh) ?? 60
        guard Self.refreshRange.contains(refresh) else {
            throw UserError(
                what: location(TransferSettings.refresh.spec), why: "\(refresh) seconds is out of range",
                remedy: "use 1 to 86400 seconds")
        }
        self.refresh = UInt32(refresh)
        guard secondaries.isEmpty || !rules.isEmpty else {
            throw UserError(
                what: location(TransferSettings.notify.spec), why: "no secondary may transfer the zones",
                remedy: "allow it with --transfer KEY or --transfer CIDR")
        }
        keys =
            rules.compactMap(\.key).map { ($0, location(TransferSettings.clients.spec)) }
            + secondaries.compactMap(\.key).map { ($0, location(TransferSettings.notify.spec)) }
        keyFiles = TSIGConfiguration(values)
    }

    /// Returns the warnings about settings that have no effect.
    package func warnings(_ values: SettingValues) -> [String] {
        guard !isEnabled else { return [] }
        let specs = [TransferSettings.refresh.spec, TransferSettings.nodeID.spec, TransferSettings.maxRRsetSize.spec]
        return values.noEffectWarnings(specs, because: "--transfer is not set")
    }

    package var isEnabled: Bool { !rules.isEmpty }

    /// The SOA retry interval in seconds.
    var retry: UInt32 { max(1, refresh / 4) }

    var keyNames: [OwnerName] { keys.map(\.name) }

    /// Checks that the key files have every key that the settings name.
    package func checkKeys() throws(UserError) {
        guard !keys.isEmpty else { return }
        let known = Set(try keyFiles.loadKeys(allowsEmptyFiles: true).map(\.name))
        guard let missing = keys.first(where: { !known.contains($0.name) }) else { return }
        throw UserError(
            what: missing.location, why: "there is no TSIG key named \"\(missing.name.textWithoutFinalDot)\"",
            remedy: "load the key with --tsig-key-file; a network is written as 10.0.0.0/8")
    }
}
