import Basics
import Cryptography
import ServerRuntime
import Settings

extension AccessControl {
    /// Returns the settings that decide whom this node admits. Those without effect in its modes are omitted, so that a
    /// different `--auth` is reported once.
    func makeSharedSettings() -> [SharedSetting] {
        var modes: [String] = []
        for mode in configuration.modes where !modes.contains(mode.rawValue) { modes.append(mode.rawValue) }
        var settings = [SharedSetting(AccessSettings.auth.spec, .texts([modes.joined(separator: ",")]))]
        if let keys = tokens?.keys.keys, let requirements = configuration.tokens?.requirements {
            let publicKeys: [SecretBytes] = keys.compactMap(\.publicKeyBytes).map { SecretBytes($0) }
            let rotation: SharedSetting.Rotation = .overlapping(group: "jwt")
            settings += [
                SharedSetting(
                    AccessSettings.jwtSecretFile.spec, .keys(Set(keys.compactMap(\.sharedSecret))), rotation: rotation),
                SharedSetting(AccessSettings.jwtKeyFile.spec, .keys(Set(publicKeys)), rotation: rotation),
                SharedSetting(AccessSettings.jwtIssuer.spec, .texts(requirements.issuer.map { [$0] } ?? [])),
                SharedSetting(AccessSettings.jwtAudience.spec, .texts(Set(requirements.audiences))),
            ]
        }
        guard let users else { return settings }
        return settings + [
            SharedSetting(
                AccessSettings.operatorTokenFile.spec, .keys(operatorToken.map { [$0.current] } ?? []),
                rotation: .nodeByNode),
            SharedSetting(AccessSettings.usersFile.spec, .texts(Set(users.file.users.map(Self.text)))),
        ]
    }

    /// Omits the password, because two hashes of the same one differ in their salt.
    private static func text(ofUser name: String, _ user: UserFile.User) -> String {
        let fields: [String] = [HexText.lower(name.utf8), HexText.lower(user.namespace.utf8)]
        return (fields + Set(user.prefixes.map { HexText.lower($0) }).sorted()).joined(separator: " ")
    }
}
