import COpenSSL
import NIOCore

// SAFETY, for this whole file:
// - `TLSSession` is not Sendable and is used only on its channel's event loop. OpenSSL's error queue is per thread, so
//   it is cleared before each SSL call and read immediately after.
// - The session owns its SSL, which owns both BIOs. All three are valid from `init` to `deinit`.
// - BIO_write, BIO_read, SSL_write and SSL_read copy the bytes, retain no pointer, and are given the buffers' sizes.
// - The SSL's ex data (`SSL_get_ex_data`) is either nil or one reference to a rejected certificate, which `TLSContext`
//   stores at most once.
// - Certificates and chains that are borrowed from the SSL are used only within the function that gets them.

/// The TLS state of one connection, without I/O: an OpenSSL SSL object over two memory BIOs.
@safe final class TLSSession {
    enum ReadResult {
        /// More input is needed.
        case needsMoreData
        /// The peer sent close_notify.
        case closed
        case failed(TLSFailure)
    }

    /// The least space that `read` reserves.
    static let minReadBytes = 512

    let context: TLSContext
    private let ssl: OpaquePointer
    /// The BIO that holds ciphertext from the peer.
    private let inputBIO: OpaquePointer
    /// The BIO that holds ciphertext for the peer.
    private let outputBIO: OpaquePointer
    private var outputBuffer = ReusableBuffer()

    /// - Parameter host: For a client, the host that the server's certificate must match.
    init(_ context: TLSContext, host: TLSHost?) throws(TLSFailure) {
        ERR_clear_error()
        guard let ssl = unsafe SSL_new(context.pointer) else { throw .newest() }
        guard let inputBIO = unsafe BIO_new(BIO_s_mem()), let outputBIO = unsafe BIO_new(BIO_s_mem()) else {
            unsafe SSL_free(ssl)
            throw .newest()
        }
        self.context = context
        unsafe (self.ssl, self.inputBIO, self.outputBIO) = (ssl, inputBIO, outputBIO)
        unsafe copenssl_wait_when_empty(inputBIO)
        unsafe SSL_set_bio(ssl, inputBIO, outputBIO)
        if context.side.isClient {
            unsafe SSL_set_connect_state(ssl)
            try requireHost(host)
        } else {
            unsafe SSL_set_accept_state(ssl)
        }
    }

    deinit {
        unsafe X509_free(SSL_get_ex_data(ssl, 0).map { OpaquePointer($0) })
        unsafe SSL_free(ssl)
    }

    /// Requires the server's certificate to match `host`. A host name is also sent as SNI.
    private func requireHost(_ host: TLSHost?) throws(TLSFailure) {
        let parameters = unsafe SSL_get0_param(ssl)
        unsafe X509_VERIFY_PARAM_set_hostflags(parameters, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
        let isValidHost =
            switch host {
            case .address(let address): unsafe X509_VERIFY_PARAM_set1_ip_asc(parameters, address) == 1
            // OpenSSL would treat a leading dot as matching every subdomain.
            case .name(let name):
                unsafe !name.isEmpty && !name.hasPrefix(".") && !name.utf8.contains(0)
                    && X509_VERIFY_PARAM_set1_host(parameters, name, 0) == 1 && copenssl_set_server_name(ssl, name) == 1
            case nil: false
            }
        guard isValidHost else { throw .impossibleName }
    }

    /// Feeds in bytes received from the peer.
    func receive(_ bytes: ByteBuffer) throws(TLSFailure) {
        let count = Int32(clamping: bytes.readableBytes)
        guard count > 0 else { return }
        let written = unsafe bytes.withUnsafeReadableBytes { unsafe BIO_write(inputBIO, $0.baseAddress, count) }
        guard written == count else { throw .newest() }
    }

    /// Returns the bytes to send to the peer, or nil if there are none.
    func takeOutput(_ allocator: ByteBufferAllocator) -> ByteBuffer? {
        let count = unsafe BIO_ctrl_pending(outputBIO)
        guard count > 0 else { return nil }
        var bytes = outputBuffer.take(capacity: count, allocator)
        defer { outputBuffer.retain(bytes) }
        _ = unsafe bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { space in
            max(0, Int(unsafe BIO_read(outputBIO, space.baseAddress, Int32(clamping: count))))
        }
        return bytes
    }

    /// Advances the handshake. Returns true when it is complete.
    func handshake() throws(TLSFailure) -> Bool {
        ERR_clear_error()
        let result = unsafe SSL_do_handshake(ssl)
        if result == 1 { return true }
        guard unsafe SSL_get_error(ssl, result) == SSL_ERROR_WANT_READ else { throw failure() }
        return false
    }

    /// Decrypts all available input and appends it to `text`.
    func read(into text: inout ByteBuffer) -> ReadResult {
        while true {
            var count = 0
            var result: Int32 = 0
            clearErrors()
            // Plaintext is never longer than its ciphertext; `SSL_pending` adds the rest of a partly read record.
            let space = max(Self.minReadBytes, unsafe BIO_ctrl_pending(inputBIO) + Int(SSL_pending(ssl)))
            _ = unsafe text.writeWithUnsafeMutableBytes(minimumWritableBytes: space) { space in
                result = unsafe SSL_read_ex(ssl, space.baseAddress, space.count, &count)
                return count
            }
            if result == 1 {
                // Without this test, every read would end with a call that only reports the lack of input.
                if unsafe BIO_ctrl_pending(inputBIO) == 0 && SSL_has_pending(ssl) == 0 { return .needsMoreData }
                continue
            }
            switch unsafe SSL_get_error(ssl, result) {
            case SSL_ERROR_WANT_READ: return .needsMoreData
            case SSL_ERROR_ZERO_RETURN: return .closed
            default: return .failed(failure())
            }
        }
    }

    /// Encrypts plaintext. The result is available from `takeOutput`.
    func write(_ text: ByteBuffer) throws(TLSFailure) {
        guard text.readableBytes > 0 else { return }
        clearErrors()
        let result = unsafe text.withUnsafeReadableBytes { text in
            var count = 0
            return unsafe SSL_write_ex(ssl, text.baseAddress, text.count, &count)
        }
        guard result == 1 else { throw failure() }
    }

    /// Queues close_notify. The peer may still send.
    func queueCloseNotify() {
        // This fails only if the session has already failed, so the result is ignored.
        _ = unsafe SSL_shutdown(ssl)
        ERR_clear_error()
    }

    /// The negotiated parameters. Valid only after the handshake.
    var handshakeResult: TLSHandshakeResult {
        var (start, count): (UnsafePointer<UInt8>?, UInt32) = (nil, 0)
        unsafe SSL_get0_alpn_selected(ssl, &start, &count)
        let name = unsafe String(decoding: UnsafeBufferPointer(start: start, count: Int(count)), as: UTF8.self)
        let host = unsafe SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name)
        let peer = unsafe SSL_get1_peer_certificate(ssl).map { unsafe Certificate(owning: $0) }
        return TLSHandshakeResult(
            version: unsafe String(cString: SSL_get_version(ssl)), applicationProtocol: name.isEmpty ? nil : name,
            serverName: unsafe host.map { unsafe String(cString: $0) }, peer: peer?.names,
            isResumed: unsafe SSL_session_reused(ssl) == 1)
    }

    /// The seconds until the peer's certificate or one of its issuers expires, or nil if it presented none.
    var peerLifetimeSeconds: Int64? {
        guard let peer = unsafe SSL_get0_peer_certificate(ssl) else { return nil }
        // A resumed session has no chain.
        let chain = unsafe SSL_get0_verified_chain(ssl)
        var lifetime = unsafe Certificate.secondsUntilExpiry(of: peer)
        for index in 0..<max(0, unsafe OPENSSL_sk_num(chain)) {
            guard let issuer = unsafe OpaquePointer(OPENSSL_sk_value(chain, index)) else { continue }
            lifetime = min(lifetime, unsafe Certificate.secondsUntilExpiry(of: issuer))
        }
        return lifetime
    }

    /// Whether the CAs of `other` accept the client's certificate. True if it presented none.
    func isClientTrusted(by other: TLSContext) -> Bool {
        guard let peer = unsafe SSL_get0_peer_certificate(ssl) else { return true }
        guard let check = unsafe X509_STORE_CTX_new() else { return false }
        defer {
            unsafe X509_STORE_CTX_free(check)
            ERR_clear_error()
        }
        let store = unsafe SSL_CTX_get_cert_store(other.pointer)
        return unsafe X509_STORE_CTX_init(check, store, peer, SSL_get_peer_cert_chain(ssl)) == 1
            && X509_STORE_CTX_set_default(check, "ssl_client") == 1 && X509_verify_cert(check) == 1
    }

    /// Empties this thread's error queue. `ERR_clear_error` is slow even if the queue is empty, which it nearly always
    /// is.
    private func clearErrors() {
        if ERR_peek_error() != 0 { ERR_clear_error() }
    }

    /// Returns the reason that the last OpenSSL call failed.
    private func failure() -> TLSFailure {
        guard let refused = unsafe SSL_get_ex_data(ssl, 0).map({ OpaquePointer($0) }),
            unsafe X509_up_ref(refused) == 1
        else { return .newest() }
        ERR_clear_error()
        let result = unsafe SSL_get_verify_result(ssl)
        return .refused(
            unsafe Certificate(owning: refused),
            isHostMismatch: [X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH].contains(
                Int32(clamping: result)))
    }
}

/// A TLS failure as OpenSSL reports it.
enum TLSFailure: Error {
    /// The peer's certificate was rejected. `isHostMismatch` is true if the reason is a host name or address mismatch.
    case refused(Certificate, isHostMismatch: Bool)
    /// The host is not a valid name for a certificate.
    case impossibleName
    /// The peer sent a fatal alert (RFC 8446 §6.2).
    case alert(Int32)
    /// Any other OpenSSL error, with its libssl reason code (or 0) and its text.
    case other(Int32, String)

    /// Returns this thread's most recent OpenSSL error and clears the queue.
    static func newest() -> TLSFailure {
        let (number, text) = newestReason()
        return SSL_AD_REASON_OFFSET..<SSL_AD_REASON_OFFSET + 256 ~= number
            ? .alert(number - SSL_AD_REASON_OFFSET) : .other(number, text)
    }

    static func newestReason() -> (number: Int32, text: String) {
        let code = ERR_peek_last_error()
        ERR_clear_error()
        let text = unsafe ERR_reason_error_string(code).map { unsafe String(cString: $0) }
        return (copenssl_tls_reason(code), text ?? "error \(code)")
    }
}
