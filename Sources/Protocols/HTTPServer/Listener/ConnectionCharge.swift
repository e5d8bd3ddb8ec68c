import Basics
import NIOCore

/// The memory that one connection has reserved under a memory limit. Confined to the connection's event loop.
///
/// The sizes are rounded from the growth of a server's resident memory.
final class ConnectionCharge {
    /// An idle HTTP/1 connection, with a read buffer of `smallReadBytes`.
    static let plainBytes = 8 << 10
    /// What TLS and HTTP/2 each add.
    static let tlsBytes = 24 << 10
    static let http2Bytes = 32 << 10
    private static let smallReadBytes = 2 << 10
    /// NIO's largest read buffer, which a connection never gives back, and as much unread input.
    private static let largeReadBytes = 128 << 10

    private let connections: MemoryBudget
    private let buffers: MemoryBudget
    private var reserved = 0
    private var reservedForHead = 0
    private var hasLargeReads = false

    init(_ channel: any Channel, connections: MemoryBudget, buffers: MemoryBudget) {
        self.connections = connections
        self.buffers = buffers
        // This fails only on a closed channel.
        try? channel.syncOptions?.setOption(
            .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.smallReadBytes))
    }

    /// How much input may be buffered while a request is being handled; nil for the usual amount.
    var maxUnreadBytes: Int? { hasLargeReads ? nil : Self.smallReadBytes }

    /// Reserves memory until the connection closes. Returns false if there is none.
    func reserve(_ bytes: Int, leaving spare: Int = 0) -> Bool {
        guard connections.reserve(bytes, leaving: spare) else { return false }
        reserved += bytes
        return true
    }

    /// Lets the read buffer grow once a read has filled it, provided that memory is plentiful.
    func didRead(_ bytes: Int, on channel: any Channel) {
        guard !hasLargeReads, bytes >= Self.smallReadBytes,
            reserve(Self.largeReadBytes, leaving: connections.limit / 4 * 3)
        else { return }
        hasLargeReads = true
        try? channel.syncOptions?.setOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator())
    }

    /// Charges the buffer that holds an incomplete request head. Returns false if there is no memory for it.
    func holdHead(capacity: Int) -> Bool {
        let bytes = hasLargeReads || capacity <= 2 * Self.smallReadBytes ? 0 : capacity
        guard bytes != reservedForHead else { return true }
        buffers.release(reservedForHead)
        reservedForHead = bytes == 0 || buffers.reserve(bytes, leaving: buffers.limit / 4) ? bytes : 0
        return reservedForHead == bytes
    }

    func releaseAll() {
        connections.release(reserved)
        buffers.release(reservedForHead)
        (reserved, reservedForHead) = (0, 0)
    }
}
