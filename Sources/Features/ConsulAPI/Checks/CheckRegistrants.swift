import HTTPServer
import JSON
import RegistryStore

/// Records which checks were registered by a client on this machine. Only those may probe loopback addresses.
///
/// The record is `Check.registrant`, and clients must not be able to forge it:
///
/// - In the built-in store and in Redis, clients cannot write a registration's stored fields. A value written through
///   the etcd API stays recognizable (`Entry.storedValue`), and its checks count as remote.
/// - In an etcd cluster, any client can write any bytes. There the record is a signature made with a key that never
///   leaves this machine.
struct CheckRegistrants: Sendable {
    static let local = "local"
    static let remote = "remote"

    /// The name of this node.
    let node: String
    /// Nil when clients cannot write the stored fields.
    let sign: ConsulAPI.CheckSigner?

    /// Marks the check as registered by a local client, if its target needs one.
    func markLocal(_ check: inout Check, of subject: CheckSubject, in namespace: Namespace) {
        guard check.needsLocalRegistrant else { return }
        check.registrant = signature(of: check, subject, namespace) ?? Self.local
    }

    /// Whether a client on the machine of the service's node registered the check.
    func isLocal(_ check: Check, of subject: CheckSubject, in namespace: Namespace) -> Bool {
        if let signature = signature(of: check, subject, namespace) { return check.registrant == signature }
        // No version has accepted an active node check without marking it.
        return subject.storeID.isEmpty ? check.registrant == Self.local : Self.claimsLocal(check)
    }

    /// Whether the check is marked as local without a signature. Checks stored by earlier versions have no mark; their
    /// registrant was verified when they were registered.
    static func claimsLocal(_ check: Check) -> Bool { check.registrant == nil || check.registrant == local }

    /// The mark for an export file, which must never turn a remote check into a local one.
    func exportedMark(of check: Check, _ subject: CheckSubject, in namespace: Namespace) -> String? {
        guard check.needsLocalRegistrant else { return nil }
        if isLocal(check, of: subject, in: namespace) { return Self.local }
        // Only the other node can verify its signature.
        return subject.node != node && !Self.claimsLocal(check) ? check.registrant : Self.remote
    }

    /// Covers everything that determines the probe, so a signature cannot be moved to another target or service.
    private func signature(of check: Check, _ subject: CheckSubject, _ namespace: Namespace) -> String? {
        guard let sign else { return nil }
        let names = [node, namespace.text, subject.storeID, check.id, check.type].map(JSONValue.string)
        return sign(JSONValue.array(names + [.object(check.definition)]).serialized())
    }
}

/// The service or node that a check reports on.
struct CheckSubject: Sendable {
    let node: String
    /// The ID of the service in the store. Empty for a node.
    let storeID: String
    /// The address that its checks may probe.
    let address: String
}

extension ServiceRecord {
    var checkSubject: CheckSubject { CheckSubject(node: node, storeID: storeID, address: effectiveAddress) }
}

extension NodeRecord {
    var checkSubject: CheckSubject { CheckSubject(node: name, storeID: "", address: address) }
}

extension Check {
    var needsLocalRegistrant: Bool { ProbeDefinition(self)?.needsLocalRegistrant ?? false }
}
