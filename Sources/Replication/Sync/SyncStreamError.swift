package import RegistryStore

/// The reason that a sync failed. Pages already received remain applied, and the next sync fetches the rest.
package enum SyncStreamError: Error, Hashable, Sendable {
    /// The node or its `SyncStreams` is stopped, or no node is attached.
    case stopped
    case cancelled
    /// This node is at its limit of concurrent pulls.
    case locallyBusy
    /// The peer is at its limit of concurrent sessions.
    case busy(retryMilliseconds: Int64)
    /// The peer sent a `bye` frame for another reason.
    case bye(ByeFrame.Reason)
    /// The stream could not be opened: no connection, no response, or a different key or label.
    case unreachable(String)
    /// The peer closed the stream before the last page.
    case closed
    /// The stream made no progress for this long.
    case stalled(milliseconds: Int64)
    /// The stream exceeded its maximum duration.
    case overTime(milliseconds: Int64)
    /// The peer supports no frame version that this node does.
    case versions(ClosedRange<UInt8>)
    /// The peer's hello has no public key although gossip is encrypted.
    case plainRefused
    /// The peer's public key is invalid or unexpected.
    case badKey
    /// The record with this 0-based number was modified, truncated, replayed, reordered or from another stream.
    case notAuthentic(record: UInt64)
    /// A record could not be encrypted, or the record counter is exhausted.
    case unsealable(String)
    /// A record has an invalid continuation byte or no data.
    case badRecord
    case messageTooLong(limit: Int)
    /// A frame could not be decoded.
    case frame(FrameError)
    /// A frame of this kind is not allowed at this point.
    case unexpected(String)
    /// A page belongs to a different session.
    case otherSession
    /// A page is inconsistent with earlier ones.
    case page(SyncError)
    /// The peer sent an invalid causal context.
    case badContext
}

extension SyncStreamError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .stopped: "sync streams are shut down"
        case .cancelled: "the sync was cancelled"
        case .locallyBusy: "this node is running too many syncs"
        case .busy(let milliseconds): "the peer is busy; retry in \(milliseconds) ms"
        case .bye(let reason): "the peer aborted the sync (reason \(reason.rawValue))"
        case .unreachable(let reason): "failed to open a sync stream: \(reason)"
        case .closed: "the peer closed the connection before the sync finished"
        case .stalled(let milliseconds): "no progress for \(milliseconds) ms"
        case .overTime(let milliseconds): "timed out after \(milliseconds) ms"
        case .versions(let range):
            "the peer supports versions \(range.lowerBound) to \(range.upperBound), expected \(Frame.version)"
        case .plainRefused: "the peer does not encrypt, but this node has a gossip key"
        case .badKey: "the peer sent an invalid or unexpected X25519 public key"
        case .notAuthentic(let record):
            "record \(record) failed authentication: modified, truncated, replayed or out of order"
        case .unsealable(let reason): "failed to encrypt a record: \(reason)"
        case .badRecord: "received a record that is not part of a message"
        case .messageTooLong(let limit): "a message exceeds the limit of \(limit) bytes"
        case .frame(let error): "malformed frame: \(error)"
        case .unexpected(let kind): "unexpected \(kind) frame"
        case .otherSession: "received a page from another sync session"
        case .page(let error): "invalid page: \(error)"
        case .badContext: "the peer sent an invalid replication context"
        }
    }
}

extension Frame {
    /// The name of the frame's kind, for error messages.
    var name: String {
        switch body {
        case .delta: "delta"
        case .digest: "digest"
        case .want: "want"
        case .renew: "renew"
        case .renewAnswer: "renew-answer"
        case .handover: "handover"
        case .hello: "hello"
        case .page: "page"
        case .bye: "bye"
        case .request: "request"
        case .response: "response"
        case .unknown(let kind, _): "\(kind)"
        }
    }
}
