package import DNSWire
package import RegistryStore

/// Decides which addresses a check may probe, so that a registration cannot use the server to reach other systems.
///
/// A probe may go to the instance's own address, to an allowed network, and to loopback if a client on this machine
/// registered the check. It never goes to one of the `ExcludedAddresses`.
///
/// A local client may also register a check of this machine's other addresses. Probes need no proof of that, because
/// any client can reach those addresses by registering one as its instance's own.
package struct TargetPolicy: Hashable, Sendable {
    /// Why an address may not be probed.
    enum Refusal: Hashable {
        case excluded, loopback, foreign, localBridge

        /// Completes a sentence whose subject is the address.
        var explanation: String {
            switch self {
            case .excluded: "is a link-local, multicast or cloud metadata address"
            case .loopback: "is a loopback address, and the check was not registered through a loopback address"
            case .foreign: "is neither the instance's own address nor in --check-targets"
            case .localBridge: "is on a container bridge of this node, and the check was registered at another"
            }
        }
    }

    /// The networks of `--check-targets`.
    package let allowedNetworks: [IPNetwork]
    private let machineAddresses: MachineAddresses

    package init(allowedNetworks: [IPNetwork] = [], machineAddresses: MachineAddresses = .listed([])) {
        self.allowedNetworks = allowedNetworks
        self.machineAddresses = machineAddresses
    }

    /// Rejects a check that could never be probed. Names are not resolved: each probe verifies their addresses.
    package func validate(_ target: ProbeTarget) throws(RegistryError) {
        guard target.check.isActive else { return }
        let (host, field) = (target.host, "target of check \(target.check.id.prefix(128))")
        guard host != .none else {
            throw .invalid(field: field, value: "", expected: "a host in the check or in the instance's endpoint")
        }
        let needsLocalClient = !target.hasLocalRegistrant && !target.hasResolvableInstance && needsThisMachine(target)
        if let refusal = needsLocalClient ? .foreign : refusalWithoutResolving(target) {
            throw .invalid(field: field, value: String(host.text.prefix(64)), expected: expectation(refusal, target))
        }
        guard 1...65_535 ~= target.port else {
            throw .invalid(
                field: field, value: String(host.text.prefix(64)),
                expected: "a port in the check or in the instance's endpoint")
        }
    }

    /// Returns whether the check's host is allowed only because it is an address of this machine, so that other nodes
    /// may not probe it.
    func needsThisMachine(_ target: ProbeTarget) -> Bool {
        let host = target.host
        return target.check.isActive && !host.isName && !host.isLoopback && !target.owns(host)
            && !isInAllowedNetwork(host) && refusal(of: host, for: target) == nil
    }

    /// Returns why the check may not connect to `address`, which is its host or an address that its host resolved to.
    func refusal(of address: ServiceHost, for target: ProbeTarget) -> Refusal? {
        if ExcludedAddresses.contains(address) { return .excluded }
        if target.localBridges.contains(where: { $0.contains(address) }) { return .localBridge }
        if isInAllowedNetwork(address) { return nil }
        if address.isLoopback { return target.hasLocalRegistrant ? nil : .loopback }
        if target.owns(address) { return nil }
        // The addresses of the instance's own name are its own addresses.
        let host = target.host
        if host.isName, !host.isLoopback, target.owns(host) { return nil }
        return machineAddresses.contains(address) ? nil : .foreign
    }

    /// Returns the outcome of a probe that cannot be allowed, whatever its host and its instance's host resolve to.
    package func blockedOutcome(of target: ProbeTarget) -> ProbeOutcome? {
        refusalWithoutResolving(target).map { ProbeOutcome(.blocked, "\(target.host.text) \($0.explanation)") }
    }

    /// Returns why no probe of the check can be allowed, whatever its host and its instance's host resolve to.
    func refusalWithoutResolving(_ target: ProbeTarget) -> Refusal? {
        let host = target.host
        guard host.isName else {
            let reason = refusal(of: host, for: target)
            return reason == .foreign && target.hasResolvableInstance ? nil : reason
        }
        if host.isLoopback {
            return refusal(of: .ipv6(0, 1), for: target).flatMap { _ in refusal(of: .ipv4(0x7f00_0001), for: target) }
        }
        let hasOwnAddress = ([target.instanceHost] + target.otherOwnHosts).contains { $0.address != nil }
        let mayResolveToAllowedAddress = hasOwnAddress || target.hasLocalRegistrant || !allowedNetworks.isEmpty
        return target.owns(host) || mayResolveToAllowedAddress ? nil : .foreign
    }

    /// Returns whether a check's output may include the body of a response from `address`. A remote client chooses its
    /// instance's address freely, and could otherwise read any HTTP service that the server can reach.
    func revealsBody(from address: ServiceHost, for target: ProbeTarget) -> Bool {
        target.hasLocalRegistrant || isInAllowedNetwork(address)
    }

    private func isInAllowedNetwork(_ address: ServiceHost) -> Bool {
        guard !allowedNetworks.isEmpty, let number = address.address?.bits else { return false }
        let isIPv4 = number >> 32 == 0xffff
        // Loopback must be named explicitly: `0.0.0.0/0` should not expose the server's own operator endpoints.
        let minPrefixLength = address.isLoopback ? (isIPv4 ? 8 : 128) : 0
        return allowedNetworks.contains {
            $0.isIPv4 == isIPv4 && $0.prefixLength >= minPrefixLength && $0.matchesPrefix(of: number)
        }
    }

    private func expectation(_ refusal: Refusal, _ target: ProbeTarget) -> String {
        switch refusal {
        case .excluded: "an address that is not link-local, multicast or a cloud metadata service"
        case .loopback:
            "an address other than loopback, unless the client connects through loopback or --check-targets allows it"
        case .localBridge: "an address that is not on one of the server's container bridges"
        case .foreign:
            "the instance's own address (\(target.instanceHost.text.prefix(64))) or an address in --check-targets"
        }
    }
}
