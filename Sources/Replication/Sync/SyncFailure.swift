package import RegistryStore

/// Why a sync stream came to nothing. What its pages brought stays; the next one brings the rest.
package enum SyncFailure: Error, Hashable, Sendable {
    /// This node, or its side of the streams, is shut down or not attached.
    case stopped
    case cancelled
    /// As many of this node's own are under way as may be.
    case busyHere
    /// The peer serves as many as it does at a time.
    case busy(retryMilliseconds: Int64)
    /// The peer said good bye for another reason.
    case bye(ByeFrame.Reason)
    /// No stream: nobody there, no answer, another key or label.
    case unreachable(String)
    /// The peer closed before the end.
    case closed
    /// Nothing went on for so long.
    case stalled(milliseconds: Int64)
    /// It took longer than a stream may.
    case overTime(milliseconds: Int64)
    /// None of the versions that the peer speaks is known here.
    case versions(ClosedRange<UInt8>)
    /// A hello without public key, although there are gossip keys.
    case plainRefused
    /// A public key that is none, or that nobody asked for.
    case badKey
    /// The record with this number, counted from 0, is changed, cut, repeated, out of order, or of another stream.
    case notAuthentic(record: UInt64)
    case unsealable(String)
    /// A record that is no part of a message.
    case badRecord
    case messageTooLong(limit: Int)
    /// Bytes that are no frame.
    case frame(FrameError)
    /// A frame of this kind has no place here.
    case unexpected(String)
    /// A page of a session that was not asked for.
    case otherSession
    /// A page that contradicts others.
    case page(SyncError)
    /// A context that cannot be.
    case badContext
}

extension SyncFailure: CustomStringConvertible {
    package var description: String {
        switch self {
        case .stopped: "sync streams are shut down"
        case .cancelled: "the sync was cancelled"
        case .busyHere: "this node is running too many syncs"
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
    /// The kind, for people.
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
        case .unknown(let kind, _): "\(kind)"
        }
    }
}
