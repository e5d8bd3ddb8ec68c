import RegistryStore

/// The requests of other nodes that name this one as a witness, and its replies. It has no clock and does no I/O.
struct WitnessRequests {
    private struct Subject: Hashable {
        let instance: InstanceID
        let runner: String
    }

    /// By the key of the reply.
    private var requests: [ConfirmationKey: (request: ConfirmationRequest, reply: ConfirmationReply)] = [:]
    /// Where the latest request about each instance expects the verdict.
    private var places: [Subject: (reply: ConfirmationKey, index: Int, serial: Int64)] = [:]
    /// The replies to write or delete. The caller removes them.
    var changed: Set<ConfirmationKey> = []

    /// Adds, replaces or removes a request, and returns the IDs of the instances to examine again.
    ///
    /// - Parameter key: The key of this node's reply.
    mutating func set(_ request: ConfirmationRequest?, repliedAt key: ConfirmationKey) -> [String] {
        let old = requests[key]?.request
        guard old != request else { return [] }
        func subject(_ id: String) -> Subject {
            Subject(instance: InstanceID(key.namespace.with(.registrations), id), runner: key.runner)
        }
        for id in old?.instances ?? [] where places[subject(id)]?.reply == key { places[subject(id)] = nil }
        requests[key] = nil
        changed.insert(key)
        guard let request else { return old?.instances ?? [] }
        let verdicts = [Verdict](repeating: .pending, count: request.instances.count)
        requests[key] = (request, ConfirmationReply(serial: request.serial, verdicts: verdicts))
        for (index, id) in request.instances.enumerated() where places[subject(id)]?.serial ?? .min < request.serial {
            places[subject(id)] = (key, index, request.serial)
        }
        return (old?.instances ?? []) + request.instances
    }

    /// Returns the serial of the request in which a node asks about an instance, or nil if it does not.
    func serial(about instance: InstanceID, from runner: String) -> Int64? {
        places[Subject(instance: instance, runner: runner)]?.serial
    }

    mutating func give(_ verdict: Verdict, about instance: InstanceID, to runner: String) {
        guard let place = places[Subject(instance: instance, runner: runner)],
            requests[place.reply]?.reply.verdicts[place.index] != verdict
        else { return }
        requests[place.reply]?.reply.verdicts[place.index] = verdict
        changed.insert(place.reply)
    }

    /// Returns the value that the store should have for a reply. It has none until there is a verdict.
    func value(of key: ConfirmationKey) -> [UInt8]? {
        guard let reply = requests[key]?.reply, reply.verdicts.contains(where: { $0 != .pending }) else { return nil }
        return reply.value
    }
}
