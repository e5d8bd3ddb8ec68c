import Glibc
import RegistryStore

/// Resolves names with `getaddrinfo`. SwiftNIO exposes only the first address of a name, and a service may listen on
/// any of them.
enum SystemResolver {
    /// Returns the addresses of `name` in order of preference. Blocks the calling thread.
    static func lookUp(_ name: String) -> NameLookupResult {
        // SAFETY: `hints` and `list` are live locals. The list that `getaddrinfo` allocates is only read before it is
        // freed, and each `ai_addr` points to the structure of its `ai_family`.
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let status = unsafe getaddrinfo(name, nil, &hints, &list)
        guard status == 0 else {
            let isExhausted = status == EAI_MEMORY || status == EAI_SYSTEM && (errno == EMFILE || errno == ENFILE)
            if isExhausted { return .failed(.outOfResources) }
            let reason = status == EAI_AGAIN ? "the DNS server failed or did not respond" : "no such host"
            return .failed(ProbeOutcome(.critical, "cannot resolve \(name): \(reason)"))
        }
        defer { unsafe freeaddrinfo(list) }
        var addresses: [ServiceHost] = []
        var next = unsafe list
        while let info = unsafe next?.pointee {
            unsafe next = info.ai_next
            guard let raw = unsafe UnsafeRawPointer(info.ai_addr) else { continue }
            // `sin_addr` is at offset 4 of `sockaddr_in`, and `sin6_addr` at offset 8 of `sockaddr_in6`.
            if unsafe info.ai_family == AF_INET {
                addresses.append(.ipv4(UInt32(bigEndian: unsafe raw.loadUnaligned(fromByteOffset: 4, as: UInt32.self))))
            } else if unsafe info.ai_family == AF_INET6 {
                let (high, low) = unsafe raw.loadUnaligned(fromByteOffset: 8, as: (UInt64, UInt64).self)
                addresses.append(ServiceHost.ipv6(UInt64(bigEndian: high), UInt64(bigEndian: low)).canonical)
            }
        }
        return .addresses(addresses)
    }
}
