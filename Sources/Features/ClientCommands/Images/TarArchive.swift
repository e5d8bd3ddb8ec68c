/// Builds a POSIX.1-1988 (ustar) archive for the standard input of `docker build`.
///
/// Every file is owned by root and has modification time 0, so that the same files produce the same image.
struct TarArchive {
    private static let block = 512
    private static let maxNameBytes = 100

    private var bytes: [UInt8] = []

    /// Adds a regular file. Returns false if its name is too long for the format.
    mutating func add(_ name: String, isExecutable: Bool = false, _ content: [UInt8]) -> Bool {
        guard let (prefix, name) = Self.parts(Array(name.utf8)) else { return false }
        var header: [UInt8] = []
        func put(_ field: [UInt8], _ length: Int) {
            header += field + [UInt8](repeating: 0, count: length - field.count)
        }
        func put(number: Int, _ length: Int) {
            let digits = String(number, radix: 8).utf8
            put([UInt8](repeating: UInt8(ascii: "0"), count: length - 1 - digits.count) + digits, length)
        }
        // The header fields, in order: name, mode, owner, group, size and modification time.
        put(name, Self.maxNameBytes)
        put(number: isExecutable ? 0o755 : 0o644, 8)
        for _ in ["owner", "group"] { put(number: 0, 8) }
        put(number: content.count, 12)
        put(number: 0, 12)
        let checksum = header.count
        // The checksum placeholder and the type flag (`0` is a regular file), then the link name, magic and version.
        put(Array("        0".utf8), 8 + 1)
        put([], 100)
        put(Array("ustar\0".utf8) + Array("00".utf8), 8)
        // The user and group names and the device numbers, then the name prefix and padding to 512 bytes.
        put([], 32 + 32 + 8 + 8)
        put(prefix, 155 + 12)
        // The checksum is computed with its own field filled with spaces.
        let sum = String(header.reduce(0) { $0 + Int($1) }, radix: 8).utf8
        let digits = [UInt8](repeating: UInt8(ascii: "0"), count: 6 - sum.count) + sum + [0, UInt8(ascii: " ")]
        header.replaceSubrange(checksum..<checksum + 8, with: digits)
        bytes += header
        bytes += content
        bytes += [UInt8](repeating: 0, count: (Self.block - content.count % Self.block) % Self.block)
        return true
    }

    /// Appends the end-of-archive marker and returns the archive.
    consuming func finish() -> [UInt8] {
        bytes += [UInt8](repeating: 0, count: 2 * Self.block)
        return bytes
    }

    /// Splits a long name at a slash into ustar's prefix and name fields. Returns nil if no split fits.
    private static func parts(_ name: [UInt8]) -> (prefix: [UInt8], name: [UInt8])? {
        if name.count <= maxNameBytes { return ([], name) }
        guard
            let slash = name.indices.first(where: {
                name[$0] == UInt8(ascii: "/") && name.count - $0 - 1 <= maxNameBytes
            }),
            slash <= 155, slash + 1 < name.count
        else { return nil }
        return (Array(name[..<slash]), Array(name[(slash + 1)...]))
    }
}
