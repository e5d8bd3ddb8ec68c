import DNSWire
import NIOCore
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer
@testable import DNSZones

/// Shorthands for zone snapshots.
extension ViewHarness {
    /// Creates a snapshotter for a server that listens on 192.0.2.53.
    func makeSnapshotter(maxRRsetSize: Int = 100) throws -> ZoneSnapshotter {
        view.setServerAddresses(listening: [try SocketAddress(ipAddress: "192.0.2.53", port: 53)], interfaces: [])
        return ZoneSnapshotter(
            view: view, registry: registry, stubs: nil, clock: time.clock, maxRRsetSize: maxRRsetSize)
    }

    /// Builds a zone with an SOA record and the given lines.
    func makeZone(_ apex: String, _ lines: [String]) throws -> ServedZone {
        let text = (["$ORIGIN \(apex).", "$TTL 60", "@ SOA ns root 7 1 1 1 30"] + lines + [""]).joined(separator: "\n")
        return view.prepare(try ZoneFileParser.parse(Array(text.utf8), file: "test.zone"))
    }
}

extension ZoneSnapshotter {
    func snapshot(of apex: String = "skydns.local") throws -> ZoneSnapshot {
        try #require(refreshNow()?.zones[try OwnerName(apex)])
    }
}

extension ZoneSnapshot {
    /// `owner type rdata` of all records, sorted.
    var texts: [String] { records.map(ViewHarness.text).sorted() }

    /// `type rdata` of the records at a name, sorted.
    func texts(at name: String) -> [String] {
        texts.filter { $0.hasPrefix(name + ". ") }.map { String($0.dropFirst(name.count + 2)) }
    }
}
