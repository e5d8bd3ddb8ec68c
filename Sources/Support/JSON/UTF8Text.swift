/// UTF-8 validation (RFC 3629).
enum UTF8Text {
    /// Returns the offset of the first invalid byte, or nil if the input is valid UTF-8. O(n).
    static func fault(in octets: [UInt8]) -> Int? {
        do throws(Unicode.UTF8.ValidationError) {
            _ = try UTF8Span(validating: octets.span)
            return nil
        } catch {
            return error.byteOffsets.lowerBound
        }
    }
}
