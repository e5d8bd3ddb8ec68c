import Basics
import CNIOLinux
import Glibc
package import NIOCore

extension SocketAddress {
    /// The index of the interface that a scoped IPv6 address belongs to (`sin6_scope_id`).
    package var scopeID: Int? {
        guard case .v6(let address) = self else { return nil }
        return address.address.sin6_scope_id == 0 ? nil : Int(address.address.sin6_scope_id)
    }

    /// The IP address, with its zone if it has one: `fe80::1%eth0` (RFC 4007 §11).
    package var scopedIPAddress: String? {
        guard let index = scopeID, let ipAddress else { return ipAddress }
        // The interface's number is a valid zone too, if its name cannot be found.
        let name = (try? System.enumerateDevices())?.first { $0.interfaceIndex == index }?.name
        return "\(ipAddress)%\(name ?? String(index))"
    }

    /// The address and port as users write them: `127.0.0.1:53`, `[fe80::1%eth0]:53`.
    package var hostPortText: String { HostPort.text(scopedIPAddress ?? "?", port ?? 0) }
}
