import DNSWire

/// Where zones are read from: the settings `--zones` and `--zone`.
struct ZonePlaces: Sendable {
    /// A folder of zone files.
    let folder: String?
    /// Where that was said.
    let folderPlace: String
    /// Zones with files of any name.
    let named: [NamedZone]

    init(_ values: SettingValues) throws(UserError) {
        folder = values.value(AnswerSettings.zones)
        folderPlace = values.place("zones")
        named = values.list(AnswerSettings.zone)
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

extension ValueForm where Value == NamedZone {
    static let namedZone = ValueForm(
        noun: "a zone and its file", example: "NAME=FILE, such as example.test=/etc/bind/db.example"
    ) { text in
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let zone = try? OwnerName(String(parts[0])) else { return nil }
        return NamedZone(zone: zone, file: String(parts[1]))
    }
}
