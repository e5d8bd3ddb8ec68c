/// TCP keepalive settings that detect a dead peer within a minute, even on a connection that may be idle for hours.
package enum TCPKeepAlive {
    /// Linux's TCP_KEEPIDLE and TCP_KEEPINTVL (both in seconds) and TCP_KEEPCNT. They take effect only if SO_KEEPALIVE
    /// is set.
    package static let options: [(name: Int32, value: Int)] = [(4, 30), (5, 10), (6, 3)]
}
