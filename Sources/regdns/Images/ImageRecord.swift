import JSON
import RegistryStore

/// What a Docker engine says of an image (`docker image inspect`, `GET /images/NAME/json`).
struct ImageRecord: Sendable {
    /// SHA-256 of its configuration, in hexadecimal digits.
    private let id: String
    /// Where it was pushed to or pulled from: `REPOSITORY@sha256:…`.
    private let digests: [String]

    /// - Parameter name: of the image, for errors.
    init(_ name: String, _ json: JSONValue) throws(UserError) {
        let record = json.arrayValue?.first ?? json
        guard let id = record.member("Id")?.stringValue, id.hasPrefix("sha256:"), id.utf8.count == 71 else {
            throw UserError(
                .refused, what: "image \(name)", why: "the Docker engine did not return its ID",
                remedy: "check that DOCKER_HOST points to a Docker engine")
        }
        self.id = String(id.dropFirst(7))
        digests = record.member("RepoDigests")?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    /// The id as IPFS writes hashes (CID version 1, in base 16, of raw octets with SHA-256): the same on all engines.
    var contentID: String { "f01551220" + id }

    /// Repository and digest by which others pull what this name stands for.
    func pushed(as name: String) throws(UserError) -> String {
        let repository = Self.repository(of: name)
        let digest = digests.compactMap { text -> Substring? in
            guard let mark = text.lastIndex(of: "@") else { return nil }
            let isSame = Self.familiar(text[..<mark]) == Self.familiar(repository[...])
            return isSame ? text[text.index(after: mark)...] : nil
        }.first
        guard let digest else {
            throw UserError(
                .refused, what: "image \(name)",
                why: "has no digest, because it was never pushed to or pulled from its repository",
                remedy: "run 'docker push \(name)'")
        }
        return "\(repository)@\(digest)"
    }

    /// The name without tag and digest. A colon before the last slash stands before a port.
    static func repository(of name: String) -> String {
        let plain = name.prefix { $0 != "@" }
        let start = plain.lastIndex(of: "/") ?? plain.startIndex
        return String(plain[start...].lastIndex(of: ":").map { plain[..<$0] } ?? plain)
    }

    /// As engines write repositories of Docker Hub.
    private static func familiar(_ repository: Substring) -> Substring {
        var name = repository
        for start in ["index.docker.io/", "docker.io/", "library/"] where name.hasPrefix(start) {
            name = name.dropFirst(start.count)
        }
        return name
    }
}
