import COpenSSL
import NIOCore

// SAFETY, for all of this file:
// - `TLSContext` is `@unchecked Sendable`: nothing changes the SSL_CTX after `init`, and OpenSSL lets any thread make
//   connections of one. It owns one reference, and every connection another.
// - `protocols` is read by a callback of the SSL_CTX; a `TLSSession` holds its `TLSContext`, so that the octets outlive
//   every call.
// - The callbacks hold no Swift object. What the one for certificates keeps belongs to the connection's `TLSSession`,
//   which frees it.

/// What all connections with the same certificates have in common.
@safe final class TLSContext: @unchecked Sendable {
    enum Side: Sendable {
        case client
        case server(ServerTLS.ClientCertificates)

        var isClient: Bool { if case .client = self { true } else { false } }
        /// What the other side is called.
        var other: String { isClient ? "server" : "client" }
    }

    let side: Side
    /// What was given, for the description of failures.
    let hasAuthorities: Bool
    let hasCertificate: Bool
    let pointer: OpaquePointer
    /// Each with its length before it (RFC 7301 §3.1), and a zero at the end.
    private let protocols: UnsafeMutableBufferPointer<CChar>

    init(_ side: Side, _ parts: TLSParts, protocols names: [String]) throws(TLSPartError) {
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
        // Connections that wait give their buffers back. Clients keep the sessions that are resumed, in tickets.
        unsafe copenssl_set_mode(context, Int(SSL_MODE_RELEASE_BUFFERS))
        unsafe copenssl_set_session_cache(context, Int(SSL_SESS_CACHE_OFF))
        if !side.isClient { unsafe copenssl_take_names(context) }
        try setAuthorities(parts)
        try setIdentity(parts)
        if !names.isEmpty { unsafe setProtocols(count: list.count - 1) }
    }

    deinit {
        unsafe SSL_CTX_free(pointer)
        unsafe protocols.deallocate()
    }

    private func setAuthorities(_ parts: TLSParts) throws(TLSPartError) {
        var mode = SSL_VERIFY_PEER
        if case .server(let clients) = side {
            switch clients {
            case .none: return
            case .optional: break
            case .required: mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT
            }
            // A name that OpenSSL demands of servers that ask for certificates and resume sessions.
            unsafe SSL_CTX_set_session_id_context(pointer, Array("regdns".utf8), 6)
        }
        // OpenSSL forgets a certificate that it refuses; the operator wants to read whose it was.
        unsafe SSL_CTX_set_verify(pointer, mode) { isGood, check in
            guard isGood == 0, let certificate = unsafe X509_STORE_CTX_get0_cert(check),
                let ssl = unsafe OpaquePointer(
                    X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx())),
                unsafe SSL_get_ex_data(ssl, 0) == nil, unsafe X509_up_ref(certificate) == 1
            else { return isGood }
            unsafe SSL_set_ex_data(ssl, 0, UnsafeMutableRawPointer(certificate))
            return isGood
        }
        guard let authorities = try parts.readAuthorities() else {
            guard unsafe SSL_CTX_set_default_verify_paths(pointer) == 1 else { throw Self.error(.authorities) }
            return
        }
        let store = unsafe SSL_CTX_get_cert_store(pointer)
        // Every certificate of the CA bundle is a trust anchor, even an intermediate one, as in Go and curl.
        unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN))
        for authority in authorities {
            guard unsafe X509_STORE_add_cert(store, authority.pointer) == 1 else { throw Self.error(.authorities) }
            if !side.isClient { unsafe SSL_CTX_add_client_CA(pointer, authority.pointer) }
        }
    }

    private func setIdentity(_ parts: TLSParts) throws(TLSPartError) {
        guard let chain = try parts.readCertificate(), let first = chain.first else { return }
        ERR_clear_error()
        let text = parts.key ?? []
        guard let key = unsafe copenssl_private_key(text, Int32(clamping: text.count)) else {
            throw TLSPartError(
                part: .key, why: "does not contain a readable private key",
                expected: "-----BEGIN PRIVATE KEY-----, not encrypted")
        }
        defer { unsafe EVP_PKEY_free(key) }
        guard unsafe X509_check_private_key(first.pointer, key) == 1 else {
            throw TLSPartError(
                part: .key, why: "does not match the certificate", expected: "the certificate's private key")
        }
        guard unsafe SSL_CTX_use_certificate(pointer, first.pointer) == 1 else { throw Self.error(.certificate) }
        for other in chain.dropFirst() where unsafe copenssl_add_chain_certificate(pointer, other.pointer) != 1 {
            throw Self.error(.certificate)
        }
        guard unsafe SSL_CTX_use_PrivateKey(pointer, key) == 1 else { throw Self.error(.key) }
    }

    /// - Parameter count: the octets of the list without its end.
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

    private static func error(_ part: TLSPartError.Part) -> TLSPartError {
        let why = "cannot be used: \(TLSFailure.newestReason().text)"
        return switch part {
        case .authorities:
            TLSPartError(part: part, why: why, expected: "a CA bundle, or the system CAs (ca-certificates)")
        case .certificate, .key:
            TLSPartError(part: part, why: why, expected: "an RSA (2,048 bits or more), ECDSA or Ed25519 key")
        }
    }
}
