/// Replaces the serial, and optionally the timers, in every SOA record that the server sends for a zone.
package struct SOAOverride: Hashable, Sendable {
    package var serial: UInt32
    /// The REFRESH, RETRY and EXPIRE fields in seconds. Nil leaves the zone's own value.
    package var refresh, retry, expire: UInt32?

    package init(serial: UInt32, refresh: UInt32? = nil, retry: UInt32? = nil, expire: UInt32? = nil) {
        self.serial = serial
        self.refresh = refresh
        self.retry = retry
        self.expire = expire
    }
}
