import DNSWire

extension DNSView {
    /// Whether a snapshot has more records than its zone file, for example because of registrations. It is false if
    /// the file has been replaced since the snapshot was taken. Takes time linear in the size of the file.
    package func hasRecordsBesidesFile(_ snapshot: ZoneSnapshot) -> Bool {
        let zones = base.zones
        guard let zone = zones.number(of: snapshot.apex.wire, table).flatMap({ zones.zones[$0] }),
            zone.authority.apex == snapshot.apex.wire, zone.authority.serial == snapshot.soa.serial
        else { return false }
        var count = 0
        zone.names.forEach { node in
            let name = ZoneNode(zone: zone, node: node)
            for type in name.types { count += name[type]?.count ?? 0 }
        }
        return snapshot.recordCount > count
    }
}
