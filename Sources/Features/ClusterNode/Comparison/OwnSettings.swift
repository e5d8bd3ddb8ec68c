import Basics
import Cryptography
import RegistryStore
import ServerRuntime

/// Turns this node's shared settings into its `SettingRecord`, and follows their changes.
struct OwnSettings: Sendable {
    /// How long a rotation may take before the differences that it causes are reported.
    static let rotationMilliseconds: Int64 = 3_600_000
    /// Takes 4 MiB, and makes an offline guess slow.
    private static let scrypt = Scrypt(rounds: 1 << 12, blockSize: 8, parallelism: 4)
    /// So short that many guesses match a fingerprint. One wrong key in 65,536 goes unnoticed in return.
    private static let keyFingerprintBytes: Int = 2

    private(set) var record: SettingRecord = SettingRecord()
    private(set) var rotations: [String: SharedSetting.Rotation] = [:]
    private var values: [String: SharedSetting.Value] = [:]
    /// The monotonic time at which a setting's `replaced` fingerprints are dropped.
    private var rotationEnds: [String: Int64] = [:]

    /// This is slow if a key has changed.
    ///
    /// - Parameter now: The monotonic time in milliseconds.
    mutating func update(_ settings: [SharedSetting], now: Int64) {
        for setting in settings where values[setting.name] != setting.value {
            // Only a lack of memory can fail here, and the next call tries again.
            guard let current = try? Self.fingerprints(of: setting) else { continue }
            var fingerprints = SettingRecord.Fingerprints(current: current)
            if setting.rotation == .nodeByNode, let old = record.settings[setting.name] {
                fingerprints.replaced = old.current
                rotationEnds[setting.name] = now + Self.rotationMilliseconds
            }
            record.settings[setting.name] = fingerprints
            rotations[setting.name] = setting.rotation
            values[setting.name] = setting.value
        }
        for (name, end) in rotationEnds where end <= now {
            record.settings[name]?.replaced = []
            rotationEnds[name] = nil
        }
    }

    private static func fingerprints(of setting: SharedSetting) throws(CryptographyError) -> Set<String> {
        switch setting.value {
        case .texts(let texts):
            let message: [UInt8] = texts.sorted().flatMap { Array("\($0.utf8.count):\($0)".utf8) }
            return [SHA256.hex(message, digits: 16)]
        case .keys(let keys):
            // The salt is constant, because each new one would disclose another two bytes.
            let salt: [UInt8] = Array("regdns shared setting \(setting.name)".utf8)
            return Set(
                try keys.map { key throws(CryptographyError) in
                    HexText.lower(try scrypt.key(passphrase: key.bytes, salt: salt, count: keyFingerprintBytes).bytes)
                })
        }
    }
}
