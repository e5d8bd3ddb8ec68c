import Basics
import DNSWire
import FoundationEssentials
import NIOCore
import RegistryStore

/// The networks of this machine's container bridges. Other machines use the same addresses for other containers, so a
/// probe from here says nothing about an instance that was registered at another node.
package struct ContainerBridges {
    package struct Network: Hashable, Sendable {
        let address: UInt128
        let mask: UInt128

        package init(address: UInt128, mask: UInt128) {
            self.address = address
            self.mask = mask
        }

        func contains(_ host: ServiceHost) -> Bool { host.address.map { ($0.bits ^ address) & mask == 0 } ?? false }
    }

    private static let namePrefixes = ["docker", "podman", "cni", "nerdctl", "cbr", "lxcbr", "lxdbr", "virbr"]
    private static let refreshMilliseconds: Int64 = 5_000

    private let list: @Sendable () -> [Network]
    private var networks: [Network] = []
    private var listedAt: Int64?

    init(list: @escaping @Sendable () -> [Network]) { self.list = list }

    /// Returns the networks that contain a host, or that it could resolve to.
    ///
    /// - Parameter now: The monotonic time.
    mutating func networks(of host: ServiceHost, now: Int64) -> [Network] {
        if listedAt.map({ now - $0 >= Self.refreshMilliseconds }) ?? true { (networks, listedAt) = (list(), now) }
        return host.isName ? networks : networks.filter { $0.contains(host) }
    }

    /// Docker names the bridge of a user-defined network `br-` and 12 hex digits. Others, such as `br-lan`, are shared.
    static func isBridge(_ name: String) -> Bool {
        namePrefixes.contains(where: name.hasPrefix)
            || name.hasPrefix("br-") && name.count == 15 && name.dropFirst(3).allSatisfy(\.isHexDigit)
    }

    /// Returns whether an IP address is on a container bridge of this machine.
    package static func contain(_ address: String) -> Bool {
        ofThisMachine().contains { $0.contains(ServiceHost(text: address)) }
    }

    /// Returns a value that only processes with the same bridges share, or nil if `/proc` cannot be read.
    ///
    /// It changes when the machine reboots. `/etc/machine-id` would not, but copies of a disk or an image share it.
    static func identifyMachine() -> String? {
        guard let boot = FileManager.default.contents(atPath: "/proc/sys/kernel/random/boot_id"), !boot.isEmpty,
            let network = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/net")
        else { return nil }
        return String(FNV1a(Array(boot) + network.utf8).value, radix: 36)
    }

    static func ofThisMachine() -> [Network] {
        func number(_ address: SocketAddress?) -> UInt128? {
            address?.ipAddress.flatMap { IPAddress(text: $0)?.bits }
        }
        return ((try? System.enumerateDevices()) ?? []).filter { isBridge($0.name) }.compactMap { device in
            guard let address = number(device.address), let mask = number(device.netmask) else { return nil }
            return Network(address: address, mask: device.address?.protocol == .inet ? mask | ~0 << 32 : mask)
        }
    }
}
