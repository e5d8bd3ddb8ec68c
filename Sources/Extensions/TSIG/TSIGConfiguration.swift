import DNSWire
package import Settings

/// The values of `TSIGSettings`.
package struct TSIGConfiguration: Sendable {
    let paths: [String]
    /// Where the paths were set, for error messages.
    private let location: String

    package init(_ values: SettingValues) {
        paths = values.list(TSIGSettings.keyFiles)
        location = values.location(of: TSIGSettings.keyFiles.spec.name)
    }

    /// Reads the keys of all files.
    ///
    /// - Parameter allowsEmptyFiles: True for a reload, so that deleting the last key of a file revokes it.
    package func loadKeys(allowsEmptyFiles: Bool = false) throws(UserError) -> [TSIGKey] {
        var keys: [TSIGKey] = []
        var origins: [OwnerName: (key: TSIGKey, origin: String)] = [:]
        for path in paths {
            let statements = try TSIGKeyFile.read(path, location: location)
            guard allowsEmptyFiles || !statements.isEmpty else {
                throw UserError(what: "\(location) \(path)", why: "contains no keys", remedy: TSIGKeyFile.remedy)
            }
            for (key, line) in statements {
                guard let first = origins[key.name] else {
                    origins[key.name] = (key, "\(path):\(line)")
                    keys.append(key)
                    continue
                }
                guard first.key == key else {
                    throw UserError(
                        what: "\(path):\(line)",
                        why: "key '\(key.name.textWithoutFinalDot)' is already defined differently at \(first.origin)",
                        remedy: "remove or rename one of them")
                }
            }
        }
        return keys
    }
}
