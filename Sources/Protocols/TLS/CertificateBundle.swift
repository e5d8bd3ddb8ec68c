import COpenSSL

// SAFETY, for this whole file: each `Certificate` outlives the calls that get its pointer, and OpenSSL takes its own
// references. The store, the stack and the context are freed in the function that creates them. Strings are only read.

/// The certificates in a PEM text, without anything else that the text may hold, such as a private key.
package struct CertificateBundle: Sendable {
    private let first: Certificate
    private let certificates: [Certificate]

    /// Returns nil if the text has no certificate, or a malformed one.
    package init?(pem: [UInt8]) {
        guard let certificates = Certificate.all(in: pem), let first = certificates.first else { return nil }
        self.first = first
        self.certificates = certificates
    }

    package var pem: [UInt8] { certificates.flatMap(\.pem) }
    /// The concatenated DER encodings, which do not depend on how the text was formatted.
    package var der: [UInt8] { certificates.flatMap(\.der) }

    /// The first certificate and the others, in PEM.
    package var parts: (first: [UInt8], others: [UInt8]) { (first.pem, certificates.dropFirst().flatMap(\.pem)) }

    /// The names of the first certificate.
    package var names: CertificateNames { first.names }

    /// Whether the first certificate is valid for a host name or an IP address.
    package func covers(_ host: String) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_check_ip_asc(first.pointer, host, 0) == 1
            || X509_check_host(first.pointer, host, 0, UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT), nil) == 1
    }

    /// Returns why a client that trusts `authorities` would reject this chain, or nil if it would not.
    package func problem(trusting authorities: CertificateBundle) -> String? {
        let (store, context, chain) = unsafe (X509_STORE_new(), X509_STORE_CTX_new(), copenssl_new_chain())
        defer {
            unsafe X509_STORE_CTX_free(context)
            unsafe copenssl_free_chain(chain)
            unsafe X509_STORE_free(store)
            ERR_clear_error()
        }
        guard unsafe store != nil && context != nil && chain != nil,
            unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN)) == 1,
            authorities.certificates.allSatisfy({ unsafe X509_STORE_add_cert(store, $0.pointer) == 1 }),
            certificates.allSatisfy({ unsafe X509_add_cert(chain, $0.pointer, X509_ADD_FLAG_UP_REF) == 1 }),
            unsafe X509_STORE_CTX_init(context, store, first.pointer, chain) == 1
        else { return "out of memory" }
        guard unsafe X509_verify_cert(context) != 1 else { return nil }
        return unsafe String(cString: X509_verify_cert_error_string(Int(X509_STORE_CTX_get_error(context))))
    }
}
