import RegistryStore

/// The stored form of a KV key whose name does not fit into a store key.
///
/// Released nodes fail a whole sync on a key of more than 512 bytes. Such a name is therefore stored as its head, the
/// byte 0xFF and its hash, and the stored value starts with the length and the whole name. The head keeps the key in
/// the ranges of its prefixes. No Consul client can use a stored name directly, because 0xFF is not valid UTF-8.
///
/// A stored name is short, so code that does not expand it handles the entry like any other key.
enum LongKey {
    /// The longest name that clients may write, in bytes.
    static let maxBytes = 4_096
    /// The longest name that is stored unchanged.
    static let maxPlainBytes = 501
    /// How many bytes of a longer name its store key retains.
    static let headBytes = maxPlainBytes - 1 - hashDigits

    private static let hashDigits = 64
    private static let mark: UInt8 = 0xff

    static func storedName(_ name: some Sequence<UInt8>) -> [UInt8] {
        let name = Array(name)
        guard name.count > maxPlainBytes else { return name }
        return storedPrefix(of: name) + SHA256.hex(name, digits: hashDigits).utf8
    }

    /// The start of the stored names of all long keys that share their head with `name`.
    static func storedPrefix(of name: [UInt8]) -> [UInt8] { Array(name.prefix(headBytes)) + [mark] }

    static func storedValue(_ value: [UInt8], of name: [UInt8]) -> [UInt8] {
        guard name.count > maxPlainBytes else { return value }
        return [UInt8(truncatingIfNeeded: name.count >> 8), UInt8(truncatingIfNeeded: name.count)] + name + value
    }

    /// Returns the name and the value that clients see, or nil unless the arguments are the stored form of a long key.
    static func expand(_ stored: ArraySlice<UInt8>, _ value: [UInt8]) -> (name: [UInt8], value: ArraySlice<UInt8>)? {
        guard stored.count == maxPlainBytes, stored.dropFirst(headBytes).first == mark, value.count >= 2 else {
            return nil
        }
        let name = Array(value.dropFirst(2).prefix(Int(value[0]) << 8 | Int(value[1])))
        // An etcd client may have written any value.
        guard name.count > maxPlainBytes, storedName(name).elementsEqual(stored) else { return nil }
        return (name, value.dropFirst(2 + name.count))
    }

    /// False if the name of an entry, which has the head of `prefix`, does not start with the rest of it. Unlike
    /// `expand`, it computes no hash.
    static func mayStart(_ entry: Entry, with prefix: [UInt8]) -> Bool {
        let rest: ArraySlice<UInt8> = prefix.dropFirst(headBytes)
        return KeyValues.name(ofKey: entry.key)?.dropFirst(headBytes).starts(with: rest) == true
            || entry.storedValue?.dropFirst(2 + headBytes).starts(with: rest) == true
    }

    static func expand(_ entry: Entry) -> (name: [UInt8], value: ArraySlice<UInt8>)? {
        KeyValues.name(ofKey: entry.key).flatMap { expand($0, entry.storedValue ?? []) }
    }
}
