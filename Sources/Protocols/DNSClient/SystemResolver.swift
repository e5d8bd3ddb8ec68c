import Glibc
package import NIOCore

/// Resolves names with `getaddrinfo`, as other programs on the machine do.
package enum SystemResolver {
    package enum LookupError: String, Error {
        case notFound = "no such host"
        case serverFailure = "the DNS server failed or did not respond"
        case outOfResources = "out of memory or file descriptors"
    }

    /// Returns the addresses of `name` in order of preference, with port 0. Blocks the calling thread.
    package static func addresses(of name: String) -> Result<[SocketAddress], LookupError> {
        // SAFETY: `hints` and `list` are live locals. The list that `getaddrinfo` allocates is only read before it is
        // freed, and each `ai_addr` points to the structure of its `ai_family`.
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let status = unsafe getaddrinfo(name, nil, &hints, &list)
        guard status == 0 else {
            let isExhausted = status == EAI_MEMORY || status == EAI_SYSTEM && (errno == EMFILE || errno == ENFILE)
            return .failure(isExhausted ? .outOfResources : status == EAI_AGAIN ? .serverFailure : .notFound)
        }
        defer { unsafe freeaddrinfo(list) }
        var addresses: [SocketAddress] = []
        var next = unsafe list
        while let info = unsafe next?.pointee {
            unsafe next = info.ai_next
            guard let raw = unsafe UnsafeRawPointer(info.ai_addr) else { continue }
            if unsafe info.ai_family == AF_INET {
                addresses.append(SocketAddress(unsafe raw.loadUnaligned(as: sockaddr_in.self), host: name))
            } else if unsafe info.ai_family == AF_INET6 {
                addresses.append(SocketAddress(unsafe raw.loadUnaligned(as: sockaddr_in6.self), host: name))
            }
        }
        return .success(addresses)
    }

    /// Whether the C library can load the module for a source in nsswitch.conf, such as `resolve`.
    package static func hasModule(_ source: String) -> Bool {
        // SAFETY: the handle is never used. Like the C library, this leaves the module loaded.
        unsafe dlopen("libnss_\(source).so.2", RTLD_LAZY) != nil
    }
}
