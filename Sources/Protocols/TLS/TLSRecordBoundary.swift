/// An outbound user event that ends the current TLS record without flushing the channel, so that later writes start a
/// new record. It has no effect before the handshake is complete.
package struct TLSRecordBoundary: Sendable {
    package init() {}
}
