import Basics

extension HTMLWriter {
    /// Adds a time in UTC, with its date unless that is today. The script converts it to the browser's time zone.
    mutating func time(_ unixMilliseconds: Int64) {
        let timestamp: String = CivilTime(unixMilliseconds: unixMilliseconds / 1_000 * 1_000).rfc3339
        let isToday: Bool = unixMilliseconds / 86_400_000 == SystemTime.unixMilliseconds() / 86_400_000
        // `YYYY-MM-DD` is before the `T`, and `HH:MM:SS` after it.
        let text: String = (isToday ? "" : timestamp.prefix(10) + " ") + timestamp.dropFirst(11).prefix(8) + " UTC"
        add(.time, .init(.datetime, timestamp), .init(.title, timestamp), text: text)
    }
}
