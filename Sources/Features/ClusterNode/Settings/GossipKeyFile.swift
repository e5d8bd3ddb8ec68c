import Files
import FoundationEssentials
package import Memberlist
import Replication
package import Settings

/// The gossip key file, which is rewritten when keys are changed through the HTTP API.
package struct GossipKeyFile: Hashable, Sendable {
    /// The setting and the path, for error messages.
    package let settingLocation: String
    package let path: String

    package init(settingLocation: String, path: String) {
        self.settingLocation = settingLocation
        self.path = path
    }

    package static let maxBytes = 65_536

    /// The parsed keys and the text of the file.
    package struct Content: Hashable, Sendable {
        package var keys: [GossipKey]
        package var text: String
    }

    package func read() throws(UserError) -> Content {
        do {
            let bytes = try TextFile.utf8(path, maxBytes: Self.maxBytes, invalidBytes: .keep)
            return Content(keys: try GossipKey.list(file: Data(bytes)), text: String(decoding: bytes, as: UTF8.self))
        } catch let error as TextFile.ReadError {
            throw UserError(what: settingLocation, why: error.why, remedy: "specify a readable gossip key file")
        } catch {
            throw UserError(
                what: settingLocation, why: "\(error)",
                remedy: "use one base64 key per line, or a Serf keyring; create a key with 'regdns keygen gossip'")
        }
    }

    /// Atomically and durably replaces the keys in the file. Its format (a Serf keyring, or lines with comments), mode
    /// and owner are preserved.
    ///
    /// - Parameter known: The keys that this node last read from the file.
    /// - Throws: If writing fails, or if the file has been modified and contains neither `known` nor `keys`.
    package func write(_ keys: [GossipKey], known: [GossipKey]) throws(UserError) {
        let content = try read()
        guard content.keys != keys else { return }
        guard content.keys == known else {
            throw UserError(
                what: settingLocation, why: "was modified after this node loaded it",
                remedy: "send SIGHUP to reload it, then try again")
        }
        let text = GossipKeyText.write(keys, in: content.text)
        // Replace the target of a symbolic link, not the link itself.
        let target = URL(filePath: path).resolvingSymlinksInPath().path(percentEncoded: false)
        do {
            try DurableFile.replace(target, with: Array(text.utf8))
        } catch {
            throw UserError(
                what: settingLocation, why: "cannot be written (\(error))",
                remedy:
                    "make the file and its directory writable by this user, or edit the file and send SIGHUP")
        }
    }
}

/// Formats the content of a gossip key file.
enum GossipKeyText {
    /// Returns `old` with its keys replaced by `keys`. Comment lines move to the top, and a retained key keeps its
    /// trailing comment.
    static func write(_ keys: [GossipKey], in old: String) -> String {
        if old.drop(while: \.isWhitespace).first == "[" {
            // Base64 needs no escaping in JSON.
            return "[\n" + keys.map { "  \"\($0.base64)\"" }.joined(separator: ",\n") + "\n]\n"
        }
        let lines = old.split(whereSeparator: \.isNewline).map(String.init)
        var comments: [String] = []
        var known: [GossipKey: String] = [:]
        for line in lines {
            let text = String(line.prefix { $0 != "#" }.filter { !$0.isWhitespace })
            if text.isEmpty {
                comments.append(line)
            } else if let key = try? GossipKey(base64: text) {
                known[key] = line
            }
        }
        return (comments + keys.map { known[$0] ?? $0.base64 }).map { $0 + "\n" }.joined()
    }
}
