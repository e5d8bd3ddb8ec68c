import Metrics

/// Tracks SSDP announcements and their expiry. It does no I/O: datagrams and the time in milliseconds are inputs.
///
/// A device may be heard on several ports (interfaces, IPv4 and IPv6), each with a different address, so announcements
/// are stored per port. A device is removed when it is gone from all ports, and keeps one registered address while that
/// address is valid.
struct SSDPDevices: Sendable {
    struct Counters: Hashable, Sendable, MetricSet {
        static let metricPrefix: String = "regdns_ssdp_"
        private static let events: MetricDescriptor = .counter(
            "events",
            "Ignored SSDP datagrams: malformed (unusable), for another URN (unlisted), over the device limit "
                + "(left_out) or a search response just after a byebye (late). Also announcements that expired.",
            by: "kind")

        /// Datagrams that are not SSDP or lack required headers.
        @Metric(events["unusable"]) var unusable = 0
        /// Announcements for URNs that are not configured.
        @Metric(events["unlisted"]) var unlisted = 0
        /// Announcements dropped because the table was full.
        @Metric(events["left_out"]) var dropped = 0
        /// Search responses from a device that had just left.
        @Metric(events["late"]) var late = 0
        /// Announcements that expired without a `byebye`.
        @Metric(events["expired"]) var expired = 0
    }

    /// Identifies one service of one device, by the URN that the device announces.
    private struct ServiceKey: Hashable {
        let device: String
        let urn: String
    }

    private struct PortAnnouncement {
        var location: String
        /// When the announcement expires.
        var expiresAt: Int64
        var bootID: Int64?
    }

    /// How long search responses are ignored after a `byebye`, in milliseconds. Devices delay their responses, and
    /// GSSDP still sends the pending ones after it has left.
    private static let departureTime: Int64 = Int64(SSDPPort.discoveryTime + 1) * 1000

    let maxCount: Int
    private(set) var names = SSDPNames()
    private var versions = SSDPVersionIndex()
    private(set) var counters = Counters()
    /// The announcements of each service, by the index of the `SSDPPort` that received them.
    private var announcementsByService: [ServiceKey: [Int: PortAnnouncement]] = [:]
    /// When each service last sent a `byebye`, for `departureTime`. It has at most `maxCount` elements.
    private var departures: [ServiceKey: Int64] = [:]
    /// Ports that cannot receive at the moment. Their announcements do not expire.
    private var closed: Set<Int> = []
    /// A lower bound on the next expiry time.
    private var nextExpiry = Int64.max

    /// - Parameter maxCount: The maximum number of services across all devices. The excess is dropped and counted.
    init(maxCount: Int = 10_000) { self.maxCount = maxCount }

    var isFull: Bool { announcementsByService.count >= maxCount }

    /// All current services, by stable ID. A service appears once for each listed URN that it satisfies.
    var devices: [String: SSDPDevice] {
        var devices: [String: SSDPDevice] = [:]
        for (key, announcements) in announcementsByService {
            let best = announcements.min { a, b in
                (SSDPDevice.rank(a.value.location), a.key) < (SSDPDevice.rank(b.value.location), b.key)
            }
            guard let best else { continue }
            for listed in versions.listedURNs(satisfiedBy: key.urn) {
                let id = "\(key.device) \(listed)"
                // If a device announces several versions, use the one that is closest to the listed one.
                if let other = devices[id],
                    SSDPVersionIndex.split(other.urn).version < SSDPVersionIndex.split(key.urn).version
                {
                    continue
                }
                devices[id] = names.service(of: listed).map {
                    SSDPDevice(device: key.device, urn: key.urn, service: $0, location: best.value.location)
                }
            }
        }
        return devices
    }

    private func isListed(_ announced: String) -> Bool { !versions.listedURNs(satisfiedBy: announced).isEmpty }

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
        guard isListed(message.urn) else {
            counters.unlisted += 1
            return false
        }
        let key = ServiceKey(device: message.device, urn: message.urn)
        let known = announcementsByService[key]?[port]
        switch message.kind {
        case .response where known == nil && departures[key].map { now - $0 < Self.departureTime } == true:
            counters.late += 1
            return false
        case .alive, .response:
            guard announcementsByService[key] != nil || announcementsByService.count < maxCount else {
                counters.dropped += 1
                return false
            }
            let expiresAt = now + message.maxAge * 1000
            announcementsByService[key, default: [:]][port] = PortAnnouncement(
                location: message.location, expiresAt: expiresAt, bootID: message.bootID)
            nextExpiry = min(nextExpiry, expiresAt)
            return known?.location != message.location
        case .update(let next):
            announcementsByService[key]?[port]?.bootID = next ?? message.bootID
            return false
        case .byebye:
            // Ignore a delayed `byebye` from before the device rebooted.
            if let messageBoot = message.bootID, let present = known?.bootID, messageBoot < present { return false }
            if departures.count < maxCount { departures[key] = now }
            guard known != nil else { return false }
            remove(key, at: port)
            return true
        }
    }

    /// Removes announcements whose `max-age` has passed.
    mutating func expire(now: Int64) -> Bool {
        departures = departures.filter { now - $0.value < Self.departureTime }
        guard now >= nextExpiry else { return false }
        nextExpiry = .max
        var hasChanged = false
        for (key, announcements) in announcementsByService {
            for (port, announcement) in announcements where !closed.contains(port) {
                if announcement.expiresAt <= now {
                    remove(key, at: port)
                    counters.expired += 1
                    hasChanged = true
                } else {
                    nextExpiry = min(nextExpiry, announcement.expiresAt)
                }
            }
        }
        return hasChanged
    }

    private mutating func remove(_ key: ServiceKey, at port: Int) {
        announcementsByService[key]?[port] = nil
        if announcementsByService[key]?.isEmpty == true { announcementsByService[key] = nil }
    }

    /// Sets the URN list and drops services that are no longer in it. New URNs appear with the next announcement or
    /// search.
    mutating func use(_ names: SSDPNames) -> Bool {
        guard names != self.names else { return false }
        self.names = names
        versions = SSDPVersionIndex(names.tags.keys)
        announcementsByService = announcementsByService.filter { isListed($0.key.urn) }
        return true
    }

    /// Sets the ports that cannot receive. Their announcements are retained until the port reopens, plus `searchTime`.
    mutating func close(_ ports: Set<Int>, now: Int64, searchTime: Int64) {
        let opened = closed.subtracting(ports)
        closed = ports
        guard !opened.isEmpty else { return }
        for (key, announcements) in announcementsByService {
            for (port, announcement) in announcements where opened.contains(port) {
                let expiresAt = max(announcement.expiresAt, now + searchTime)
                announcementsByService[key]?[port]?.expiresAt = expiresAt
                nextExpiry = min(nextExpiry, expiresAt)
            }
        }
    }
}
