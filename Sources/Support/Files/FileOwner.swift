import Glibc

// SAFETY: `getpwnam` and `initgroups` only read the user's name, a string that outlives the call. The record that
// `getpwnam` returns is copied immediately. `getgroups` and `setgroups` get an array and its length.

/// A user of this machine, with that user's primary group.
package struct FileOwner: Sendable {
    private let name: String
    let user: uid_t
    let group: gid_t

    /// Returns nil if there is no such user. Not safe to call from several threads at a time.
    package init?(user name: String) {
        guard let record = unsafe getpwnam(name)?.pointee else { return nil }
        self.name = name
        user = unsafe record.pw_uid
        group = unsafe record.pw_gid
    }

    /// Whether this process runs as root.
    package static var isRoot: Bool { geteuid() == 0 }

    /// Runs `body` with the file permissions of `owner`. That affects all threads, so only a command may do it.
    ///
    /// If `owner` is nil, or the process may not change its user, `body` runs with the process's own permissions.
    package static func acting<Result, Failure: Error>(
        as owner: FileOwner?, _ body: () throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard let owner, isRoot else { return try body() }
        var groups = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
        _ = unsafe getgroups(Int32(groups.count), &groups)
        let group: gid_t = getegid()
        _ = unsafe initgroups(owner.name, owner.group)
        _ = setegid(owner.group)
        _ = seteuid(owner.user)
        defer {
            precondition(seteuid(0) == 0 && setegid(group) == 0, "the process cannot become root again")
            _ = unsafe setgroups(groups.count, groups)
        }
        return try body()
    }
}
