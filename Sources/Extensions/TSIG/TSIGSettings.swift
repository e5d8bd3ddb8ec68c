package import Settings

/// The settings of transaction signatures.
package enum TSIGSettings {
    static let keyFiles = Setting(
        "tsig-key-file", "FILE", .path, list: true, reloadable: true,
        help: "TSIG keys for dynamic updates and zone transfers, as 'regdns keygen tsig' or tsig-keygen writes them. "
            + "A file may hold several keys.")

    package static let all = [keyFiles.spec]
}
