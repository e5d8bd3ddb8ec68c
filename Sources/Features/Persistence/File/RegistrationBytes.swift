import RegistryStore

/// Encodes a registration for the `value` column of an entry row.
enum RegistrationBytes {
    /// The format version, which is the first byte of the encoding.
    private static let formatVersion: UInt8 = 1

    static func encode(_ registration: Registration) -> [UInt8] {
        var writer = ByteWriter()
        writer.byte(formatVersion)
        writer.registration(registration, as: .row)
        return writer.bytes
    }

    /// Decodes a registration, or returns nil if the bytes are malformed.
    ///
    /// - Parameter neighbour: The attributes of a similar instance, which are reused if they match.
    static func decode(_ bytes: [UInt8], beside neighbour: InstanceAttributes? = nil) -> Registration? {
        guard var reader = reader(of: bytes),
            let registration = try? reader.registration(as: .row, beside: neighbour), reader.isAtEnd
        else {
            return nil
        }
        return registration
    }

    /// Returns a reader positioned after the format byte, or nil if the format is unknown.
    static func reader(of bytes: [UInt8]) -> ByteReader? {
        var reader = ByteReader(bytes)
        return (try? reader.byte()) == formatVersion ? reader : nil
    }
}
