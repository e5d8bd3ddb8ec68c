/// Tracks SSDP announcements and their expiry. It does no I/O: datagrams and the time in milliseconds are inputs.
///
/// A device may be heard on several ports (interfaces, IPv4 and IPv6), each with a different address, so announcements
/// are stored per port. A device is removed when it is gone from all ports, and keeps one registered address while that
/// address is valid.
struct SSDPDevices: Sendable {
    struct Counters: Hashable, Sendable {
        /// Datagrams that are not SSDP or lack required headers.
        var unusable = 0
        /// Announcements for URNs that are not configured.
        var unlisted = 0
        /// Announcements dropped because the table was full.
        var dropped = 0
        /// Announcements that expired without a `byebye`.
        var expired = 0
    }

    /// Identifies one service of one device.
    private struct Offer: Hashable {
        let device: String
        let urn: String
    }

    private struct PortAnnouncement {
        var location: String
        /// When the announcement expires.
        var end: Int64
        var bootID: Int64?
    }

    let maxCount: Int
    private(set) var names = SSDPNames()
    private(set) var counters = Counters()
    /// The announcements of each service, by the index of the `SSDPPort` that received them.
    private var offers: [Offer: [Int: PortAnnouncement]] = [:]
    /// Ports that cannot receive at the moment. Their announcements do not expire.
    private var closed: Set<Int> = []
    /// A lower bound on the next expiry time.
    private var firstEnd = Int64.max

    /// - Parameter maxCount: The maximum number of services across all devices. The excess is dropped and counted.
    init(maxCount: Int = 10_000) { self.maxCount = maxCount }

    var isFull: Bool { offers.count >= maxCount }

    /// All current services, by stable ID.
    var devices: [String: SSDPDevice] {
        var devices: [String: SSDPDevice] = [:]
        for (offer, announcements) in offers {
            let best = announcements.min { a, b in
                (SSDPDevice.rank(a.value.location), a.key) < (SSDPDevice.rank(b.value.location), b.key)
            }
            guard let best, let service = names.service(of: offer.urn) else { continue }
            devices["\(offer.device) \(offer.urn)"] = SSDPDevice(
                device: offer.device, urn: offer.urn, service: service, location: best.value.location)
        }
        return devices
    }

    // MARK: Updates (each returns whether `devices` may have changed)

    /// - Parameter port: The port that received the datagram. Among equally ranked addresses, the lowest port's is
    ///   used.
    mutating func take(_ datagram: [UInt8], at port: Int, now: Int64) -> Bool {
        let message: SSDPMessage
        do throws(SSDPMessage.ParseError) {
            message = try SSDPMessage(datagram)
        } catch {
            if error == .unusable { counters.unusable += 1 }
            return false
        }
        guard names.tags[message.urn] != nil else {
            counters.unlisted += 1
            return false
        }
        let offer = Offer(device: message.device, urn: message.urn)
        let known = offers[offer]?[port]
        switch message.kind {
        case .alive:
            guard offers[offer] != nil || offers.count < maxCount else {
                counters.dropped += 1
                return false
            }
            let end = now + message.maxAge * 1000
            offers[offer, default: [:]][port] = PortAnnouncement(
                location: message.location, end: end, bootID: message.bootID)
            firstEnd = min(firstEnd, end)
            return known?.location != message.location
        case .update(let next):
            offers[offer]?[port]?.bootID = next ?? message.bootID
            return false
        case .byebye:
            // Ignore a delayed `byebye` from before the device rebooted.
            if let messageBoot = message.bootID, let present = known?.bootID, messageBoot < present { return false }
            guard known != nil else { return false }
            remove(offer, at: port)
            return true
        }
    }

    /// Removes announcements whose `max-age` has passed.
    mutating func expire(now: Int64) -> Bool {
        guard now >= firstEnd else { return false }
        firstEnd = .max
        var hasChanged = false
        for (offer, announcements) in offers {
            for (port, announcement) in announcements where !closed.contains(port) {
                if announcement.end <= now {
                    remove(offer, at: port)
                    counters.expired += 1
                    hasChanged = true
                } else {
                    firstEnd = min(firstEnd, announcement.end)
                }
            }
        }
        return hasChanged
    }

    private mutating func remove(_ offer: Offer, at port: Int) {
        offers[offer]?[port] = nil
        if offers[offer]?.isEmpty == true { offers[offer] = nil }
    }

    /// Sets the URN list and drops services that are no longer in it. New URNs appear with the next announcement or
    /// search.
    mutating func use(_ names: SSDPNames) -> Bool {
        guard names != self.names else { return false }
        self.names = names
        offers = offers.filter { names.tags[$0.key.urn] != nil }
        return true
    }

    /// Sets the ports that cannot receive. Their announcements are retained until the port reopens, plus `searchTime`.
    mutating func close(_ ports: Set<Int>, now: Int64, searchTime: Int64) {
        let opened = closed.subtracting(ports)
        closed = ports
        guard !opened.isEmpty else { return }
        for (offer, announcements) in offers {
            for (port, announcement) in announcements where opened.contains(port) {
                let end = max(announcement.end, now + searchTime)
                offers[offer]?[port]?.end = end
                firstEnd = min(firstEnd, end)
            }
        }
    }
}
