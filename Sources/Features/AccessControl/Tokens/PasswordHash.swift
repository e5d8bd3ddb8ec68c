package import Cryptography

/// An scrypt password hash (RFC 7914) with its parameters and salt.
///
/// Its text format is `$scrypt$ln=15,r=8,p=1$SALT$KEY`, where the salt and key are in base64url.
package struct PasswordHash: Equatable, Sendable, CustomStringConvertible {
    /// The base-2 logarithm of scrypt's cost parameter N (`ln`). `blockSize` is `r`, and `parallelism` is `p`.
    private let log2Cost: Int
    private let blockSize: Int
    private let parallelism: Int
    private let salt: [UInt8]
    private let key: SecretBytes

    private static let keyBytes = 32
    /// The maximum memory that verifying a password may use. `maxParallelism` limits the CPU time.
    private static let maxMemoryBytes = 256 << 20
    private static let maxParallelism = 16

    /// Parses a hash. Returns nil if it is malformed or its cost parameters exceed the limits.
    package init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "$", omittingEmptySubsequences: false)
        guard parts.count == 5, parts[0].isEmpty, parts[1] == "scrypt" else { return nil }
        let numbers = parts[2].split(separator: ",", omittingEmptySubsequences: false)
        func number(_ index: Int, _ name: String) -> Int? {
            numbers[index].hasPrefix(name) ? Int(numbers[index].dropFirst(name.count)) : nil
        }
        // scrypt uses 128 * r * N bytes of memory.
        guard numbers.count == 3, let log2Cost = number(0, "ln="), let blockSize = number(1, "r="),
            let parallelism = number(2, "p="), (1...24).contains(log2Cost), (1...64).contains(blockSize),
            128 * blockSize << log2Cost <= Self.maxMemoryBytes, (1...Self.maxParallelism).contains(parallelism),
            let salt = Base64URL.decode(parts[3].utf8), !salt.isEmpty, let key = Base64URL.decode(parts[4].utf8),
            key.count >= 16
        else { return nil }
        self.init(log2Cost, blockSize, parallelism, salt, SecretBytes(key))
    }

    private init(_ log2Cost: Int, _ blockSize: Int, _ parallelism: Int, _ salt: [UInt8], _ key: SecretBytes) {
        self.log2Cost = log2Cost
        self.blockSize = blockSize
        self.parallelism = parallelism
        self.salt = salt
        self.key = key
    }

    /// Hashes a password with a random salt. Like each verification, this takes 32 MiB and about 100 ms.
    package init(of password: String) throws(CryptographyError) {
        let salt = [UInt8].random(count: 16)
        let scrypt = Scrypt(rounds: 1 << 15, blockSize: 8)
        let key = try scrypt.key(passphrase: Array(password.utf8), salt: salt, count: Self.keyBytes)
        self.init(15, 8, 1, salt, key)
    }

    /// The memory that `matches` takes, in bytes.
    var memoryBytes: Int { 128 * blockSize << log2Cost }

    /// A number that is proportional to the time that `matches` takes.
    var work: Int { memoryBytes * parallelism }

    /// Returns whether `password` matches this hash. This is slow, so do not call it on an event loop.
    package func matches(_ password: String) throws(CryptographyError) -> Bool {
        let scrypt = Scrypt(rounds: 1 << log2Cost, blockSize: blockSize, parallelism: parallelism)
        return try scrypt.key(passphrase: Array(password.utf8), salt: salt, count: key.count) == key
    }

    package var description: String {
        "$scrypt$ln=\(log2Cost),r=\(blockSize),p=\(parallelism)$"
            + "\(Base64URL.encode(salt))$\(Base64URL.encode(key.bytes))"
    }
}
