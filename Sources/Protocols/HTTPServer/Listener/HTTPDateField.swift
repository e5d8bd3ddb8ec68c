import Basics

/// Caches the `Date` header for one second, because formatting it costs half as much as a small response.
package struct HTTPDateField {
    private var second = Int64.min
    private var text = ""

    package init() {}

    /// The current header value.
    package var value: String {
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
