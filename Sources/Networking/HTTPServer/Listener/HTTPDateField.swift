import Basics

/// Caches the `Date` header for one second, because formatting it costs half as much as a small response.
struct HTTPDateField {
    private var second = Int64.min
    private var text = ""

    /// The current header value.
    var value: String {
        mutating get {
            let now = SystemTime.unixMilliseconds()
            if now / 1000 != second {
                second = now / 1000
                text = CivilTime(unixMilliseconds: now).httpDate
            }
            return text
        }
    }
}
