import Basics
import JSON

/// A value in a client's JSON document, with typed accessors whose errors name its location.
struct JSONField {
    /// The path to the value, such as `checks[0].port`.
    let location: String
    let value: JSONValue

    func error(expected: String) -> RegistryError { .invalid(location, value, expected: expected) }

    func string(_ expected: String, where isValid: (String) -> Bool) throws(RegistryError) -> String {
        guard let text = value.stringValue, isValid(text) else { throw error(expected: expected) }
        return text
    }

    func bool() throws(RegistryError) -> Bool {
        guard let flag = value.boolValue else { throw error(expected: "true or false") }
        return flag
    }

    func integer(in range: ClosedRange<Int>) throws(RegistryError) -> Int {
        guard let number = value.int64Value.map({ Int($0) }), range.contains(number) else {
            throw error(expected: "an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func duration(in range: ClosedRange<Duration>) throws(RegistryError) -> Duration {
        guard let duration = value.stringValue.flatMap(DurationText.parse), range.contains(duration) else {
            let (lower, upper) = (DurationText.format(range.lowerBound), DurationText.format(range.upperBound))
            throw error(expected: "a duration with a unit, from \"\(lower)\" to \"\(upper)\"")
        }
        return duration
    }
}

extension RegistryError {
    /// Returns the error for an invalid JSON value, which is quoted up to 64 characters.
    static func invalid(_ location: String, _ value: JSONValue, expected: String) -> RegistryError {
        let text = value.stringValue ?? String(decoding: value.serialized(), as: UTF8.self)
        return .invalid(field: location, value: String(text.prefix(64)), expected: expected)
    }
}
