package import JSON
import RegistryStore

/// A registration field that releases up to 0.3.0 ignored. Clients may use its name for their own data, so an invalid
/// value is ignored with a warning.
package enum LenientField: String, CaseIterable, Sendable {
    case zeroPriority = "zero_priority"
    case zeroWeight = "zero_weight"
    case locality

    /// Returns nil if the value is valid or absent.
    package func problem(with value: JSONValue?) -> IgnoredField? {
        guard let value, value != .null else { return nil }
        let isValid: Bool =
            switch self {
            case .zeroPriority, .zeroWeight: value.boolValue != nil
            case .locality: value.stringValue.map { $0.isEmpty || Locality($0) != nil } ?? false
            }
        let expected: String = self == .locality ? Locality.expectedForm : "true or false"
        return isValid ? nil : IgnoredField(rawValue, invalid: value, expected: expected)
    }
}
