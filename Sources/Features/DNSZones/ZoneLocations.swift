import DNSWire
package import Settings

/// Where zone files are read from, according to `--zones` and `--zone`.
package struct ZoneLocations: Sendable {
    /// The directory of zone files, if there is one.
    let directory: String?
    /// The flag or variable that set `directory`, for error messages.
    let directorySetting: String
    /// The zones listed individually in `--zone`, whose files may have any name.
    let named: [NamedZone]

    package init(_ values: SettingValues) throws(UserError) {
        directory = values.value(ZoneSettings.zones)
        directorySetting = values.location(of: "zones")
        named = values.list(ZoneSettings.zone)
        var files: [OwnerName: String] = [:]
        for entry in named {
            guard let other = files.updateValue(entry.file, forKey: entry.zone) else { continue }
            throw UserError(
                what: values.location(of: "zone"), why: "zone \(entry.zone) has two files, \(other) and \(entry.file)",
                remedy: "pass one file per zone")
        }
    }

    var isEmpty: Bool { directory == nil && named.isEmpty }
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
