import DNSWire
package import Settings

/// Where zone files are read from, according to `--zones` and `--zone`.
package struct ZoneLocations: Sendable {
    /// The directory of zone files, if there is one.
    let folder: String?
    /// The flag or variable that set `folder`, for error messages.
    let folderPlace: String
    /// The zones listed individually in `--zone`, whose files may have any name.
    let named: [NamedZone]

    package init(_ values: SettingValues) throws(UserError) {
        folder = values.value(ZoneSettings.zones)
        folderPlace = values.place("zones")
        named = values.list(ZoneSettings.zone)
        var files: [OwnerName: String] = [:]
        for one in named {
            guard let other = files.updateValue(one.file, forKey: one.zone) else { continue }
            throw UserError(
                what: values.place("zone"), why: "zone \(one.zone) has two files, \(other) and \(one.file)",
                remedy: "pass one file per zone")
        }
    }

    var isEmpty: Bool { folder == nil && named.isEmpty }
}

/// One value of `--zone`.
struct NamedZone: Hashable, Sendable {
    let zone: OwnerName
    let file: String
}

extension ValueParser where Value == NamedZone {
    static let namedZone = ValueParser(
        noun: "a zone and its file", example: "NAME=FILE, such as example.test=/etc/bind/db.example"
    ) { text in
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let zone = try? OwnerName(String(parts[0])) else { return nil }
        return NamedZone(zone: zone, file: String(parts[1]))
    }
}
