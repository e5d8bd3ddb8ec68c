package import Settings

/// The settings that name zone files.
package enum ZoneSettings {
    static let zones = Setting(
        "zones", "DIR", .path,
        reloadable: true,
        help: "Directory of RFC 1035 zone files named NAME.zone, db.NAME or NAME.db. Changes are loaded "
            + "automatically.")
    static let zone = Setting(
        "zone", "NAME=FILE", .namedZone, list: true, reloadable: true,
        help: "Serve the zone NAME from FILE, which can have any name.")

    package static let all = [zones.spec, zone.spec]
}
