import CNGHTTP2
import NIOCore

// The only file that calls nghttp2.
//
// SAFETY:
// - `session` is created in `init` and deleted in `deinit`. Its user data is an unretained reference to this object,
//   which nghttp2 passes to the callbacks only while a method of this object is running.
// - The callbacks copy what they are given, and call neither nghttp2's session nor any code that could.
// - nghttp2 copies the headers and settings that are submitted, and retains no input after `mem_recv` returns.
// - `sendHeaders` allocates exactly the bytes and entries that it fills.

/// One side's protocol state: nghttp2 parses and encodes frames, compresses headers, and tracks stream states and
/// flow-control windows.
///
/// Every method is synchronous, and appends whole frames to `output`. Nothing stays queued in nghttp2, so the caller
/// must respect `sendWindow` and `peerMaxStreams`.
@safe final class HTTP2Session {
    /// The limits that are advertised to the peer.
    struct Limits {
        /// The maximum number of concurrent requests. Only a server has one.
        var maxStreams: Int?
        var streamWindow: Int
        var connectionWindow: Int
        var maxHeaderBytes: Int
    }

    /// The result of receiving a frame.
    enum Verdict {
        /// The frame is valid. For a header block, this is the verdict on its last frame.
        case accepted
        case ignored
        /// The peer violated the protocol on one stream. RST_STREAM is in the output.
        case streamError(HTTP2ErrorCode)
        /// The session must not be used any more. GOAWAY is not in the output.
        case connectionError(HTTP2ErrorCode, String)
    }

    /// The protocol's initial flow-control window.
    private static let defaultWindow = 65_535
    /// SETTINGS_NO_RFC7540_PRIORITIES, with which nghttp2 maintains no dependency tree for the client (RFC 9218 §2.1).
    private static let noPrioritiesSetting: UInt32 = 9

    /// The bytes to send to the peer.
    var output = ByteBuffer()
    let limits: Limits
    private var session: OpaquePointer?
    private var headers = HeaderBlock()
    private var verdict = Verdict.ignored
    /// The payload of the DATA frame that is being sent.
    private var outgoingData: ByteBuffer?

    /// Creates a session whose output starts with the connection preface.
    init(_ limits: Limits) {
        var limits = limits
        // The peer may use the whole default window before it receives our SETTINGS.
        limits.streamWindow = max(limits.streamWindow, Self.defaultWindow)
        self.limits = limits
        let callbacks: OpaquePointer? = unsafe Self.makeCallbacks()
        let options: OpaquePointer? = unsafe Self.makeOptions()
        let owner = unsafe Unmanaged.passUnretained(self).toOpaque()
        let result: Int32 =
            unsafe limits.maxStreams == nil
            ? nghttp2_session_client_new2(&session, callbacks, owner, options)
            : nghttp2_session_server_new2(&session, callbacks, owner, options)
        precondition(result == 0, "out of memory")
        unsafe nghttp2_session_callbacks_del(callbacks)
        unsafe nghttp2_option_del(options)
        sendPreface()
    }

    deinit { unsafe nghttp2_session_del(session) }

    private static func makeOptions() -> OpaquePointer? {
        var options: OpaquePointer?
        let result: Int32 = unsafe nghttp2_option_new(&options)
        precondition(result == 0, "out of memory")
        unsafe nghttp2_option_set_no_auto_window_update(options, 1)
        unsafe nghttp2_option_set_no_closed_streams(options, 1)
        unsafe nghttp2_option_set_no_http_messaging(options, 1)
        // The connection limits resets itself. nghttp2's rate would disconnect gRPC clients that cancel many calls.
        unsafe nghttp2_option_set_stream_reset_rate_limit(options, 1 << 62, 1)
        return unsafe options
    }

    private static func makeCallbacks() -> OpaquePointer? {
        var callbacks: OpaquePointer?
        let result: Int32 = unsafe nghttp2_session_callbacks_new(&callbacks)
        precondition(result == 0, "out of memory")
        unsafe nghttp2_session_callbacks_set_on_header_callback(callbacks) { _, _, name, size, value, count, _, owner in
            unsafe HTTP2Session.owner(owner).addHeader(
                name: UnsafeBufferPointer(start: name, count: size),
                value: UnsafeBufferPointer(start: value, count: count))
        }
        unsafe nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { _, _, owner in
            unsafe HTTP2Session.owner(owner).verdict = .accepted
            return 0
        }
        unsafe nghttp2_session_callbacks_set_send_data_callback(callbacks) { _, _, header, _, _, owner in
            let owner = unsafe HTTP2Session.owner(owner)
            unsafe owner.output.writeBytes(UnsafeRawBufferPointer(start: header, count: FrameHeader.size))
            if let data = owner.outgoingData.take() { owner.output.writeImmutableBuffer(data) }
            return 0
        }
        return unsafe callbacks
    }

    private static func owner(_ userData: UnsafeMutableRawPointer?) -> HTTP2Session {
        unsafe Unmanaged.fromOpaque(userData.unsafelyUnwrapped).takeUnretainedValue()
    }

    private func sendPreface() {
        var settings: [(id: UInt32, value: Int)] = [
            (NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE.rawValue, limits.streamWindow),
            (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE.rawValue, limits.maxHeaderBytes),
        ]
        if let maxStreams = limits.maxStreams {
            settings += [(NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS.rawValue, maxStreams), (Self.noPrioritiesSetting, 1)]
        } else {
            settings.append((NGHTTP2_SETTINGS_ENABLE_PUSH.rawValue, 0))
        }
        let entries = settings.map { nghttp2_settings_entry(settings_id: Int32($0.id), value: UInt32($0.value)) }
        unsafe nghttp2_submit_settings(session, 0, entries, entries.count)
        unsafe nghttp2_submit_window_update(session, 0, 0, Int32(limits.connectionWindow - Self.defaultWindow))
        encodeSubmitted()
    }

    // MARK: Receiving

    /// Processes one whole frame, or a part of the string that starts a client's preface.
    func receive(_ bytes: ByteBuffer) -> Verdict {
        verdict = .ignored
        let result: Int = unsafe bytes.withUnsafeReadableBytes {
            unsafe nghttp2_session_mem_recv(session, $0.baseAddress, $0.count)
        }
        guard result >= 0 else {
            return headers.listBytes > limits.maxHeaderBytes
                ? .connectionError(.enhanceYourCalm, "headers too large")
                : .connectionError(.protocolError, unsafe String(cString: nghttp2_strerror(Int32(result))))
        }
        // nghttp2 reports a violation by responding to it.
        while let response = unsafe nextFrame() {
            let bytes = unsafe ByteBuffer(bytes: response)
            guard let header = FrameHeader(bytes) else { continue }
            let frame = HTTP2Frame(header: header, bytes: bytes)
            if header.type == .goAway {
                return .connectionError(frame.errorCode, frame.reason.isEmpty ? frame.errorCode.name : frame.reason)
            }
            if header.type == .rstStream { verdict = .streamError(frame.errorCode) }
            output.writeImmutableBuffer(bytes)
        }
        return verdict
    }

    /// Returns the headers that have been received since the last call.
    func takeHeaders() -> HeaderBlock { exchange(&headers, with: HeaderBlock()) }

    private func addHeader(name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) -> Int32 {
        unsafe headers.add(
            name: String(decoding: name, as: UTF8.self), value: String(decoding: value, as: UTF8.self),
            isValidName: nghttp2_check_header_name(name.baseAddress, name.count) != 0)
        return headers.listBytes > limits.maxHeaderBytes ? NGHTTP2_ERR_CALLBACK_FAILURE.rawValue : 0
    }

    /// Sends WINDOW_UPDATE for a stream or the connection if more than half of its window has been consumed.
    func replenishWindow(of id: HTTP2StreamID, if wantsMore: @autoclosure () -> Bool = true) {
        let consumed: Int32 =
            unsafe id == 0
            ? nghttp2_session_get_effective_recv_data_length(session)
            : nghttp2_session_get_stream_effective_recv_data_length(session, id)
        guard consumed > (id == 0 ? limits.connectionWindow : limits.streamWindow) / 2, wantsMore() else { return }
        unsafe nghttp2_submit_window_update(session, 0, id, consumed)
        encodeSubmitted()
    }

    // MARK: Sending

    /// The number of streams that the server allows at a time.
    var peerMaxStreams: Int {
        Int(unsafe nghttp2_session_get_remote_settings(session, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS))
    }

    var connectionSendWindow: Int { Int(unsafe nghttp2_session_get_remote_window_size(session)) }

    /// Returns how many bytes the windows of a stream and the connection admit. Negative if the stream is not open.
    func sendWindow(of id: HTTP2StreamID) -> Int {
        min(connectionSendWindow, Int(unsafe nghttp2_session_get_stream_remote_window_size(session, id)))
    }

    /// Opens a stream whose ID is greater than all earlier ones. Returns false if nothing was sent.
    func open(_ id: HTTP2StreamID, _ fields: HeaderFields) -> Bool {
        guard unsafe nghttp2_session_set_next_stream_id(session, id) == 0 else { return false }
        return sendHeaders(status: nil, fields, isLast: false, on: -1)
    }

    /// Returns false if nothing was sent, for example because the headers exceed 64 KiB.
    func sendHeaders(status: String?, _ fields: HeaderFields, isLast: Bool, on id: HTTP2StreamID) -> Bool {
        let count: Int = fields.count + (status == nil ? 0 : 1)
        var size: Int = status.map { ":status".utf8.count + $0.utf8.count } ?? 0
        for field in fields { size += field.name.utf8.count + field.value.utf8.count }
        unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: size) { text in
            unsafe withUnsafeTemporaryAllocation(of: nghttp2_nv.self, capacity: count) { entries in
                var free = unsafe text
                if let status { unsafe entries[0] = Self.entry(":status", status, in: &free) }
                for (index, field) in fields.enumerated() {
                    unsafe entries[count - fields.count + index] = Self.entry(field.name, field.value, in: &free)
                }
                let flags: UInt8 = isLast ? FrameHeader.endStreamFlag : 0
                _ = unsafe nghttp2_submit_headers(session, flags, id, nil, entries.baseAddress, count, nil)
            }
        }
        return encodeSubmitted()
    }

    /// Copies a header to the start of `free`, and removes that part from it.
    private static func entry(
        _ name: String, _ value: String, in free: inout UnsafeMutableBufferPointer<UInt8>
    ) -> nghttp2_nv {
        func copy(_ text: consuming String) -> UnsafeMutablePointer<UInt8>? {
            let start = free.baseAddress
            let end: Int = text.withUTF8 { unsafe free.initialize(fromContentsOf: $0) }
            unsafe free = UnsafeMutableBufferPointer(rebasing: free[end...])
            return unsafe start
        }
        let flags = isRepeated(name, value) ? NGHTTP2_NV_FLAG_NONE : NGHTTP2_NV_FLAG_NO_INDEX
        return unsafe nghttp2_nv(
            name: copy(name), value: copy(value), namelen: name.utf8.count, valuelen: value.utf8.count,
            flags: UInt8(flags.rawValue))
    }

    /// Whether to add a header to the HPACK table. Values that vary would fill it, which takes memory on both sides.
    private static func isRepeated(_ name: String, _ value: String) -> Bool {
        switch name.utf8.count {
        case 2 where name == "te", 6 where name == "accept", 10 where name == "user-agent",
            11 where name == "grpc-status", 12 where name == "content-type":
            true
        default: value.isEmpty || name.utf8.first == UInt8(ascii: ":")
        }
    }

    /// Sends one DATA frame. The stream's window must be positive, even for an empty frame.
    ///
    /// - Returns: False if nothing was sent.
    func sendData(_ data: ByteBuffer, isLast: Bool, on id: HTTP2StreamID) -> Bool {
        outgoingData = data
        var provider = unsafe nghttp2_data_provider(source: .init(fd: 0)) { _, _, _, _, flags, _, owner in
            unsafe flags?.pointee = NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_COPY.rawValue
            return unsafe HTTP2Session.owner(owner).outgoingData?.readableBytes ?? 0
        }
        unsafe nghttp2_submit_data(session, isLast ? FrameHeader.endStreamFlag : 0, id, &provider)
        encodeSubmitted()
        return outgoingData.take() == nil
    }

    func sendReset(_ code: HTTP2ErrorCode, on id: HTTP2StreamID) {
        unsafe nghttp2_submit_rst_stream(session, 0, id, code.rawValue)
        encodeSubmitted()
    }

    func sendPing() {
        unsafe nghttp2_submit_ping(session, 0, [0, 0, 0, 0, 0, 0, 0, 1])
        encodeSubmitted()
    }

    /// Sends GOAWAY without telling nghttp2, which would then ignore new streams instead of letting us refuse them.
    func sendGoAway(lastStreamID: HTTP2StreamID, code: HTTP2ErrorCode, reason: String) {
        var payload = ByteBuffer()
        payload.writeMultipleIntegers(lastStreamID, code.rawValue)
        payload.writeString(reason)
        output.writeImmutableBuffer(FrameHeader.connectionFrame(.goAway, payload: payload))
    }

    /// Appends the submitted frames to the output. Returns false if there were none.
    @discardableResult
    private func encodeSubmitted() -> Bool {
        let start: Int = output.writerIndex
        while let frame = unsafe nextFrame() { unsafe output.writeBytes(frame) }
        return output.writerIndex > start
    }

    /// Returns the next frame to send, which is valid until the next call. DATA frames go straight to the output.
    private func nextFrame() -> UnsafeRawBufferPointer? {
        var start: UnsafePointer<UInt8>?
        let count: Int = unsafe nghttp2_session_mem_send(session, &start)
        return unsafe count > 0 ? UnsafeRawBufferPointer(start: start, count: count) : nil
    }
}
