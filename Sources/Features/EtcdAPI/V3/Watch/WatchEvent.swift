import NIOCore
import RegistryStore

/// A v3 watch event. It is encoded on first use, and the bytes are shared by all watches.
final class WatchEvent {
    let change: Change
    /// The store revision of the change.
    let revision: Int64
    private var plain: ByteBuffer?
    private var withPrevious: ByteBuffer?

    init(_ change: Change, revision: Int64) {
        self.change = change
        self.revision = revision
    }

    /// Returns the event encoded as field 11 (`events`) of a `WatchResponse`.
    func bytes(withPrevious wantsPrevious: Bool, _ context: V3Context) -> ByteBuffer {
        let hasPrevious = wantsPrevious && change.previous != nil
        if let cached = hasPrevious ? withPrevious : plain { return cached }
        let cached = make(previous: hasPrevious ? change.previous.map { context.wireKeyValue($0) } : nil, context)
        if hasPrevious { withPrevious = cached } else { plain = cached }
        return cached
    }

    /// Encodes an `Event`, whose fields are `type` (1: 0 for a put, 1 for a delete), `kv` (2) and `prev_kv` (3).
    private func make(previous: WireKeyValue?, _ context: V3Context) -> ByteBuffer {
        // A delete event has only the key and the revision.
        let keyValue =
            change.current.map { context.wireKeyValue($0) }
            ?? WireKeyValue(key: change.key, modRevision: context.keyspace.index(of: revision))
        let kind: UInt64 = change.current == nil ? 1 : 0
        let size =
            WireSize.field(1, kind) + WireSize.message(2, bytes: keyValue.bytes)
            + (previous.map { WireSize.message(3, bytes: $0.bytes) } ?? 0)
        var buffer = ByteBuffer()
        buffer.reserveCapacity(size + 8)
        buffer.writeMessageStart(11, bytes: size)
        buffer.writeField(1, kind)
        keyValue.write(2, into: &buffer)
        previous?.write(3, into: &buffer)
        return buffer
    }
}

/// Encodes `WatchResponse` messages.
struct WatchResponses {
    let context: V3Context
    /// The size above which a response is split: between revisions, or between any events if the watch allows
    /// fragments.
    static let maxBytes = 1_572_864
    /// The size above which even a single revision is split. Clients end the stream on messages over 4 MiB, and a new
    /// node's initial sync from its peers is one revision that can be larger.
    static let maxSingleRevisionBytes = 4_000_000

    /// Encodes the events, in order, as one or more responses. Every header carries `revision`, the watch's position
    /// after the last response.
    func events(_ events: [WatchEvent], id: Int64, interest: WatchInterest, revision: Int64) -> [ByteBuffer] {
        var responses: [ByteBuffer] = []
        var start = 0
        var size = 0
        for (offset, event) in events.enumerated() {
            let bytes = event.bytes(withPrevious: interest.withPrevious, context).readableBytes
            let canSplit =
                interest.fragments || size + bytes > Self.maxSingleRevisionBytes
                || (offset > 0 && events[offset - 1].revision != event.revision)
            if offset > start, size + bytes > Self.maxBytes, canSplit {
                responses.append(
                    response(events[start..<offset], size, id, interest, revision, isFragment: interest.fragments))
                start = offset
                size = 0
            }
            size += bytes
        }
        responses.append(response(events[start...], size, id, interest, revision, isFragment: false))
        return responses
    }

    private func response(
        _ events: ArraySlice<WatchEvent>, _ size: Int, _ id: Int64, _ interest: WatchInterest, _ revision: Int64,
        isFragment: Bool
    ) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(size + 64)
        context.wireHeader(revision).write(into: &buffer)
        buffer.writeField(2, id)
        // Field 7 is `fragment`; field 2 above is `watch_id`.
        buffer.writeField(7, isFragment)
        for event in events {
            buffer.writeImmutableBuffer(event.bytes(withPrevious: interest.withPrevious, context))
        }
        return buffer
    }

    /// Encodes a response without events.
    func notice(
        id: Int64, revision: Int64, created: Bool = false, canceled: Bool = false, compactRevision: Int64 = 0,
        reason: String = ""
    ) -> ByteBuffer {
        var buffer = ByteBuffer()
        context.wireHeader(revision).write(into: &buffer)
        buffer.writeField(2, id)
        buffer.writeField(3, created)
        buffer.writeField(4, canceled)
        buffer.writeField(5, compactRevision)
        buffer.writeField(6, Array(reason.utf8))
        return buffer
    }
}
