import Files
import FoundationEssentials
import Settings

/// One value of a setting that names a file or a directory.
struct SettingPath: Sendable {
    /// The `NAME=` before the path, or empty.
    let label: String
    let path: String

    /// Returns nil if the value is not a path.
    init?(_ value: String, of spec: SettingSpec) {
        guard value != "off", value != "-", !value.contains("://") else { return nil }
        if spec.placeholder.hasSuffix("=FILE") || spec.placeholder.hasSuffix("=]FILE") {
            // An equals sign after a slash is part of the path.
            let start: String.Index? = value.prefix { $0 != "/" }.firstIndex(of: "=").map(value.index(after:))
            label = String(value[..<(start ?? value.startIndex)])
            path = String(value.dropFirst(label.count))
            return
        }
        // Some settings take a file among other kinds of value.
        let isAlternative: Bool = spec.placeholder.contains("FILE") || spec.name == "forward"
        guard Self.isAlwaysPath(spec) || isAlternative && FileStatus(value)?.kind == .file else { return nil }
        label = ""
        path = value
    }

    static func isAlwaysPath(_ spec: SettingSpec) -> Bool {
        ["FILE", "DIR", "BASENAME", "NAME=FILE", "[NAME=]FILE"].contains(spec.placeholder)
    }

    /// Returns a path that does not depend on the working directory.
    static func absolute(_ path: String) -> String {
        let full: String = path.hasPrefix("/") ? path : FileManager.default.currentDirectoryPath + "/" + path
        return "/" + full.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
    }
}

extension SettingSpec {
    /// Splits the text of a list into its values.
    func values(in text: String) -> [String] {
        guard isList else { return [text] }
        return text.split(separator: ",", omittingEmptySubsequences: false).map {
            String($0.drop(while: \.isWhitespace))
        }
    }
}
