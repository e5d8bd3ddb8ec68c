package import NIOCore

extension Forwarder {
    /// Removes this server's own addresses from `upstreams`, to prevent forwarding loops.
    ///
    /// A wildcard listener matches every local address, and `[::]` is dual stack. A non-wildcard listener matches only
    /// its own address, even on loopback. `localAddresses` defaults to the machine's interface addresses.
    package static func excluding(
        _ upstreams: [SocketAddress], listeners: [SocketAddress], localAddresses: [SocketAddress]? = nil
    ) -> [SocketAddress] {
        let listenHosts = listeners.compactMap(Host.init)
        var local: Set<String> = []
        if listenHosts.contains(where: \.isWildcard) {
            let addresses = localAddresses ?? (try? System.enumerateDevices().compactMap(\.address)) ?? []
            local = Set(addresses.compactMap(Host.init).map(\.text))
        }
        return upstreams.filter { upstream in
            guard let host = Host(upstream) else { return false }
            // Sending to the wildcard address reaches this machine.
            let target = host.text == "0.0.0.0" ? "127.0.0.1" : host.text == "::" ? "::1" : host.text
            return !listenHosts.contains { listener in
                guard listener.port == host.port else { return false }
                guard listener.isWildcard else { return listener.text == target }
                let isIPv6 = target.contains(":")
                guard listener.text == "::" || !isIPv6 else { return false }
                return local.contains(target) || target == "::1" || !isIPv6 && target.hasPrefix("127.")
            }
        }
    }

    /// An IP address and port that can be compared across address families.
    private struct Host {
        /// The address in `inet_ntop` format, with IPv4-mapped addresses written as IPv4.
        let text: String
        let port: Int

        var isWildcard: Bool { text == "0.0.0.0" || text == "::" }

        init?(_ address: SocketAddress) {
            guard let text = address.ipAddress else { return nil }
            let mapped = "::ffff:"
            let isMapped = text.hasPrefix(mapped) && text.contains(".")
            self.text = isMapped ? String(text.dropFirst(mapped.count)) : text
            // Interface addresses come without a port.
            self.port = address.port ?? 0
        }
    }
}
