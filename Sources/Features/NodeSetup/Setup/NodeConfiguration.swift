import Files
import Settings

/// The text of the `regdns.yaml` that `init` and `join` write, and what they find in its place.
enum NodeConfiguration {
    enum Existing: Equatable {
        case missing
        /// The file of the package, unmodified.
        case packaged
        /// A file that `init` or `join` has written. It may have been edited since.
        case generated
    }

    private static let firstLine: String = "# A node of a regdns cluster, set up by 'regdns init' or 'regdns join'."

    /// `packaging/regdns.yaml`, which the installed file starts with.
    static let packagedSettings: String = """
        # Settings for the regdns service on this machine. Variables in /etc/regdns/environment override this file; the
        # package creates that file if other programs already use the default ports.
        dns: [127.0.0.1:53, 127.0.0.1:5354]
        data-dir: /var/lib/regdns


        """

    /// Throws if the file at `path` is one that must not be replaced.
    static func find(at path: String, table: SettingTable) throws(UserError) -> Existing {
        guard FileStatus(path) != nil else { return .missing }
        let text: String
        do {
            text = try TextFile.text(path, maxBytes: 1 << 20, invalidBytes: .keep)
        } catch {
            throw UserError(what: path, why: error.why, remedy: "choose another directory with --dir")
        }
        if text.hasPrefix(firstLine) { return .generated }
        if text == packagedSettings + SettingTemplate.text(table) + "\n" { return .packaged }
        throw UserError(
            .refused, what: path, why: "has settings of your own, so it is not replaced",
            remedy: "move it away, and to retain its settings pass it with --config")
    }

    static func text(_ settings: [String: String], table: SettingTable) -> String {
        let introduction: String = SettingTemplate.comment(
            "You can edit this file. 'regdns check-config --template' lists all other settings.")
        return firstLine + "\n" + introduction + "\n\n" + SettingTemplate.text(of: settings, table) + "\n"
    }
}
