import FoundationEssentials
import Glibc
import Settings

/// The Unix socket of a local Docker engine.
struct EngineSocket {
    let path: String

    init(_ path: String) { self.path = path }

    /// An error that explains who may open the socket. Nil if this process has access or the socket does not exist.
    var refusal: UserError? {
        let files = FileManager.default
        guard !files.isReadableFile(atPath: path) || !files.isWritableFile(atPath: path),
            let attributes = try? files.attributesOfItem(atPath: path),
            let owner = Self.number(attributes[.ownerAccountID]),
            let group = Self.number(attributes[.groupOwnerAccountID]),
            let mode = Self.number(attributes[.posixPermissions])
        else { return nil }
        return Self.refusal(path, owner: owner, group: group, mode: mode, user: UInt64(geteuid()))
    }

    static func refusal(_ path: String, owner: UInt64, group: UInt64, mode: UInt64, user: UInt64) -> UserError {
        // Whether the socket's group has read and write permission.
        let isForGroup = mode & 0o060 == 0o060
        let asOwner = "'docker run --user \(owner)'"
        return UserError(
            what: path,
            why: "permission denied for user \(user), because it is restricted to "
                + (isForGroup ? "group \(group)" : "user \(owner)"),
            remedy: isForGroup
                ? "in a container, add '--group-add \(group)' to 'docker run', or start it with \(asOwner); on a host, "
                    + "add this user to the group"
                : "in a container, start it with \(asOwner); on a host, run regdns as that user")
    }

    /// Converts a file attribute, whose integer type varies, to `UInt64`.
    private static func number(_ attribute: Any?) -> UInt64? {
        (attribute as? any BinaryInteger).flatMap { UInt64(exactly: $0) }
    }
}
