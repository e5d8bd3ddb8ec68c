import COpenSSL
import NIOCore

// SAFETY, for this whole file:
// - `TLSContext` is `@unchecked Sendable` because the SSL_CTX is never modified after `init`, and OpenSSL allows any
//   thread to create connections from it. It owns one reference, and each connection owns another.
// - An SSL_CTX callback reads `protocols`. Each `TLSSession` retains its `TLSContext`, so the buffer outlives every
//   call.
// - The callbacks capture no Swift objects. The certificate that the verify callback saves is owned and freed by the
//   connection's `TLSSession`.

/// An OpenSSL SSL_CTX, shared by all connections with the same certificates.
@safe final class TLSContext: @unchecked Sendable {
    enum Side: Sendable {
        case client
        case server(ServerTLS.ClientCertificates)

        var isClient: Bool { if case .client = self { true } else { false } }
        /// The peer's role, for error messages.
        var other: String { isClient ? "server" : "client" }
    }

    let side: Side
    /// Whether a CA bundle and a certificate were configured, for error messages.
    let hasAuthorities: Bool
    let hasCertificate: Bool
    let pointer: OpaquePointer
    /// The ALPN list: length-prefixed names (RFC 7301 §3.1) with a terminating zero.
    private let protocols: UnsafeMutableBufferPointer<CChar>

    init(
        _ side: Side, _ parts: TLSMaterial, protocols names: [String], verifiesPeer: Bool = true
    ) throws(TLSMaterialError) {
        self.side = side
        hasAuthorities = parts.authorities != nil
        hasCertificate = parts.certificate != nil
        ERR_clear_error()
        guard let context = unsafe SSL_CTX_new(side.isClient ? TLS_client_method() : TLS_server_method()) else {
            throw Self.error(.certificate)
        }
        unsafe pointer = context
        var list: [UInt8] = []
        for name in names { list += [UInt8(clamping: name.utf8.count)] + Array(name.utf8.prefix(255)) }
        list.append(0)
        unsafe protocols = .allocate(capacity: list.count)
        _ = unsafe protocols.initialize(from: list.map { CChar(bitPattern: $0) })
        guard unsafe copenssl_demand_version(context, TLS1_2_VERSION) == 1 else { throw Self.error(.certificate) }
        unsafe copenssl_refuse_renegotiation(context)
        // Idle connections release their buffers. Sessions are resumed from tickets, so no cache is needed.
        unsafe copenssl_set_mode(context, Int(SSL_MODE_RELEASE_BUFFERS))
        unsafe copenssl_set_session_cache(context, Int(SSL_SESS_CACHE_OFF))
        if !side.isClient { unsafe copenssl_take_names(context) }
        if verifiesPeer { try setAuthorities(parts) }
        try setIdentity(parts)
        if !names.isEmpty { unsafe setProtocols(count: list.count - 1) }
    }

    deinit {
        unsafe SSL_CTX_free(pointer)
        unsafe protocols.deallocate()
    }

    private func setAuthorities(_ parts: TLSMaterial) throws(TLSMaterialError) {
        var mode = SSL_VERIFY_PEER
        if case .server(let clients) = side {
            switch clients {
            case .none: return
            case .optional: break
            case .required: mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT
            }
            // OpenSSL requires a session ID context on servers that request client certificates and resume sessions.
            unsafe SSL_CTX_set_session_id_context(pointer, Array("regdns".utf8), 6)
        }
        // OpenSSL discards a rejected certificate, so save it for the error message.
        unsafe SSL_CTX_set_verify(pointer, mode) { isGood, check in
            guard isGood == 0, let certificate = unsafe X509_STORE_CTX_get0_cert(check),
                let ssl = unsafe OpaquePointer(
                    X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx())),
                unsafe SSL_get_ex_data(ssl, 0) == nil, unsafe X509_up_ref(certificate) == 1
            else { return isGood }
            unsafe SSL_set_ex_data(ssl, 0, UnsafeMutableRawPointer(certificate))
            return isGood
        }
        if parts.authorities == nil || parts.addsSystemAuthorities {
            guard unsafe SSL_CTX_set_default_verify_paths(pointer) == 1 else { throw Self.error(.authorities) }
        }
        guard let authorities = try parts.readAuthorities() else { return }
        let store = unsafe SSL_CTX_get_cert_store(pointer)
        // Every certificate of the CA bundle is a trust anchor, even an intermediate one, as in Go and curl.
        unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN))
        for authority in authorities {
            guard unsafe X509_STORE_add_cert(store, authority.pointer) == 1 else { throw Self.error(.authorities) }
            if !side.isClient { unsafe SSL_CTX_add_client_CA(pointer, authority.pointer) }
        }
    }

    private func setIdentity(_ parts: TLSMaterial) throws(TLSMaterialError) {
        guard let chain = try parts.readCertificate(), let first = chain.first else { return }
        ERR_clear_error()
        let text = parts.key ?? []
        guard let key = unsafe copenssl_private_key(text, Int32(clamping: text.count)) else { throw .unreadableKey }
        defer { unsafe EVP_PKEY_free(key) }
        guard unsafe X509_check_private_key(first.pointer, key) == 1 else {
            throw TLSMaterialError(
                part: .key, why: "does not match the certificate", expected: "the certificate's private key")
        }
        guard unsafe SSL_CTX_use_certificate(pointer, first.pointer) == 1 else { throw Self.error(.certificate) }
        for other in chain.dropFirst() where unsafe copenssl_add_chain_certificate(pointer, other.pointer) != 1 {
            throw Self.error(.certificate)
        }
        guard unsafe SSL_CTX_use_PrivateKey(pointer, key) == 1 else { throw Self.error(.key) }
    }

    /// - Parameter count: The length of the list in bytes, without the terminator.
    @unsafe private func setProtocols(count: Int) {
        let start = unsafe protocols.baseAddress
        guard !side.isClient else {
            unsafe start?.withMemoryRebound(to: UInt8.self, capacity: count) { list in
                _ = unsafe SSL_CTX_set_alpn_protos(pointer, list, UInt32(count))
            }
            return
        }
        unsafe SSL_CTX_set_alpn_select_cb(
            pointer,
            { _, chosen, chosenCount, offered, offeredCount, own in
                let own = unsafe own?.assumingMemoryBound(to: CChar.self)
                return unsafe copenssl_select_protocol(chosen, chosenCount, own, offered, offeredCount)
            }, start)
    }

    private static func error(_ part: TLSMaterialError.Part) -> TLSMaterialError {
        let why = "cannot be used: \(TLSFailure.newestReason().text)"
        return switch part {
        case .authorities:
            TLSMaterialError(part: part, why: why, expected: "a CA bundle, or the system CAs (ca-certificates)")
        case .certificate, .key:
            TLSMaterialError(part: part, why: why, expected: "an RSA (2,048 bits or more), ECDSA or Ed25519 key")
        }
    }
}
