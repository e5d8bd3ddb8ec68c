import JSON
import Settings

/// An image description from `docker image inspect` or `GET /images/NAME/json`.
struct ImageRecord: Sendable {
    /// The SHA-256 of the image configuration, in hexadecimal.
    private let id: String
    /// The repositories that the image was pushed to or pulled from, as `REPOSITORY@sha256:…`.
    private let digests: [String]

    /// - Parameter name: The image name, for error messages.
    init(_ name: String, _ json: JSONValue) throws(UserError) {
        let record = json.arrayValue?.first ?? json
        // An ID is `sha256:` (7 bytes) followed by 64 hexadecimal digits.
        guard let id = record.member("Id")?.stringValue, id.hasPrefix("sha256:"), id.utf8.count == 71 else {
            throw UserError(
                .refused, what: "image \(name)", why: "the Docker engine did not return its ID",
                remedy: "check that DOCKER_HOST points to a Docker engine")
        }
        self.id = String(id.dropFirst(7))
        digests = record.member("RepoDigests")?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    /// The image ID as an IPFS CID (version 1, base 16, raw codec, SHA-256), which is the same on every engine.
    var contentID: String { "f01551220" + id }

    /// Returns the `REPOSITORY@DIGEST` reference for pulling the image that was pushed as `name`.
    func pushed(as name: String) throws(UserError) -> String {
        let repository = ImageClient.repository(of: name)
        let digest = digests.compactMap { text -> Substring? in
            guard let mark = text.lastIndex(of: "@") else { return nil }
            let isSame = Self.shortName(text[..<mark]) == Self.shortName(repository[...])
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

    /// Returns the short form of a Docker Hub repository, as engines report it.
    private static func shortName(_ repository: Substring) -> Substring {
        var name = repository
        for start in ["index.docker.io/", "docker.io/", "library/"] where name.hasPrefix(start) {
            name = name.dropFirst(start.count)
        }
        return name
    }
}
