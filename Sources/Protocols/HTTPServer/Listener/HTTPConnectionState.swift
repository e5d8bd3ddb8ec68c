/// The state of an HTTP/1.1 connection.
enum HTTPConnectionState {
    /// Waiting for a request, or reading its head.
    case idle
    /// Reading a request body.
    case receiving
    case handling
    /// Writing a buffered response. The connection stays open afterwards.
    case sending
    /// Sending a streamed response.
    case streaming
    /// The last response is being written or has been written.
    case finished
}

/// A request that is waiting for its body, with the plan made from its head.
struct PlannedRequest {
    var call: HTTPCall
    let plan: HTTPPlan
}

extension HTTPCall.BodyLength {
    /// An unneeded body up to this size is read and discarded, so that the connection can be reused.
    private static let maxDiscardedBytes = 65_536

    /// Returns whether to read and discard an unneeded body rather than close the connection.
    func shouldDiscard(wantsContinue: Bool) -> Bool {
        switch self {
        case .none: true
        case .chunked: false
        case .known(let length): !wantsContinue && length <= Self.maxDiscardedBytes
        }
    }
}
