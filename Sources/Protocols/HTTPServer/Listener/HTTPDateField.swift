import Basics
import Synchronization

/// Caches the `Date` header for one second, because formatting it costs half as much as a small response.
package struct HTTPDateField {
    private typealias Formatted = (second: Int64, text: String)

    /// Lets a new connection reuse the value of another.
    private static let latest: Mutex<Formatted> = Mutex((.min, ""))

    private var known: Formatted = (.min, "")

    package init() {}

    /// The current header value.
    package var value: String {
        mutating get {
            let now = SystemTime.unixMilliseconds()
            if now / 1000 != known.second { known = Self.latest.withLockIfAvailable { $0 } ?? known }
            if now / 1000 != known.second {
                known = (now / 1000, CivilTime(unixMilliseconds: now).httpDate)
                Self.latest.withLockIfAvailable { [known] in $0 = known }
            }
            return known.text
        }
    }
}
