import NIOCore

/// Checks a frame before nghttp2 sees it: for the limits, and for the rules of RFC 9113 that nghttp2 applies either
/// not at all, or to the whole connection instead of one stream.
extension HTTP2Connection {
    /// The maximum number of entries in a SETTINGS frame. Each entry can visit every stream (CVE-2020-11080).
    private static let maxSettings = 32
    /// The maximum number of CONTINUATION frames in a header block (CVE-2024-28182).
    private static let maxContinuations = 5

    /// A header block that is arriving.
    struct IncompleteHeaders {
        let isLast: Bool
        var bytes: Int
        var continuationCount = 0
    }

    /// Returns the verdict on a frame, or nil if that is up to the session.
    func screen(_ frame: HTTP2Frame) -> HTTP2Session.Verdict? {
        let (header, id) = (frame.header, frame.header.streamID)
        guard header.length <= FrameHeader.maxLength else {
            return .connectionError(.frameSizeError, "frame too large")
        }
        if header.type == .settings, header.length > Self.maxSettings * FrameHeader.settingSize {
            return .connectionError(.enhanceYourCalm, "too many settings")
        }
        // The session accepts only SETTINGS before the handshake, and only CONTINUATION within a header block.
        guard isHandshakeComplete else { return nil }
        guard incompleteHeaders == nil else { return screen(continuation: header) }
        switch header.type {
        case .headers:
            if hasClosedWithoutReset(id) { return .connectionError(.protocolError, "HEADERS on a closed stream") }
            incompleteHeaders = IncompleteHeaders(isLast: header.has(FrameHeader.endStreamFlag), bytes: header.length)
        case .data:
            if hasClosedWithoutReset(id) { return .connectionError(.streamClosed, "DATA on a closed stream") }
            // The session must still count the frame against the connection's window.
            if !isServer, id <= lastStreamID, let stream = streams[id], !stream.hasPeerHead { reject(stream) }
        case .windowUpdate where header.length == 4 && frame.firstNumber == 0:
            if id <= lastStreamID, let stream = streams[id] { reject(stream) }
        case .priority where header.length == 5 && (id == 0 || frame.firstNumber == id):
            return .connectionError(.protocolError, "invalid PRIORITY")
        case .settings where header.has(FrameHeader.ackFlag) && header.length == 0 && id == 0 && !hasPeerSettingsAck:
            // `completeHandshake` has already delivered an acknowledgement.
            hasPeerSettingsAck = true
            return .ignored
        case .goAway where isServer && id == 0 && header.length >= 8:
            // A server opens no streams, so the last stream ID means nothing. grpc-go sends one that nghttp2 rejects.
            return .ignored
        default:
            break
        }
        return isTerminated ? .ignored : nil
    }

    private func screen(continuation header: FrameHeader) -> HTTP2Session.Verdict? {
        guard header.type == .continuation, var block = incompleteHeaders else { return nil }
        block.bytes += header.length
        block.continuationCount += 1
        incompleteHeaders = block
        let isOverLimit = block.bytes > session.limits.maxHeaderBytes || block.continuationCount > Self.maxContinuations
        return isOverLimit ? .connectionError(.enhanceYourCalm, "headers too large") : nil
    }

    /// Whether the client is certain to know that one of its streams is closed. Frames may cross a reset on the wire.
    private func hasClosedWithoutReset(_ id: HTTP2StreamID) -> Bool {
        isServer && !id.isMultiple(of: 2) && id > lastResetID && id <= lastStreamID && streams[id] == nil
    }
}
