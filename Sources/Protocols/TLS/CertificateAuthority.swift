import COpenSSL

// SAFETY, for this whole file:
// - `SigningKey` is `@unchecked Sendable` because an EVP_PKEY is never modified after it is created, and OpenSSL allows
//   any thread to sign with it. It owns one reference and releases it once.
// - A new X509 belongs to a `Certificate` from the start, and is not shared before it has been signed.
// - Every other object that OpenSSL allocates is freed in the same function. Every length is that of its array.

/// A CA whose private key is at hand, so that it can issue server certificates (RFC 5280).
package struct CertificateAuthority: Sendable {
    private let issuer: Certificate
    private let key: SigningKey
    /// All certificates of the CA's file, which a server sends after its own.
    private let bundle: [Certificate]

    /// - Parameters:
    ///   - certificates: A PEM bundle. The certificate that matches the key is the issuer.
    ///   - key: The private key in PEM.
    package init(certificates: [UInt8], key: [UInt8]) throws(TLSMaterialError) {
        bundle = try TLSMaterial(certificate: certificates).readCertificate() ?? []
        let key = try SigningKey(pem: key)
        defer { ERR_clear_error() }
        guard let issuer = bundle.first(where: { unsafe X509_check_private_key($0.pointer, key.pointer) == 1 }) else {
            throw TLSMaterialError(part: .key, why: "does not match the CA", expected: "the CA's private key")
        }
        guard unsafe X509_check_ca(issuer.pointer) != 0 else {
            throw TLSMaterialError(
                part: .certificate, why: "is not a CA certificate",
                expected: "a certificate with CA:TRUE that may sign certificates")
        }
        self.issuer = issuer
        self.key = key
    }

    /// Creates a P-256 key and a self-signed CA certificate, and returns both in PEM.
    ///
    /// - Parameter validity: In Unix seconds.
    package static func create(
        name: String, validity: ClosedRange<Int64>
    ) throws(TLSMaterialError) -> (certificate: [UInt8], key: [UInt8]) {
        let key = try SigningKey()
        let certificate: Certificate = try sign(
            name: name, key: key, validity: validity, issuer: nil, issuerKey: key,
            extensions: [
                (NID_basic_constraints, "critical,CA:TRUE,pathlen:0"), (NID_key_usage, "critical,keyCertSign,cRLSign"),
                (NID_subject_key_identifier, "hash"),
            ])
        return (certificate.pem, key.pem)
    }

    /// Creates a P-256 key and a server certificate for it.
    ///
    /// - Parameter validity: In Unix seconds.
    package func issue(for names: CertificateNames, validity: ClosedRange<Int64>) throws(TLSMaterialError)
        -> TLSMaterial
    {
        let alternatives: [String] = names.dnsNames.map { "DNS:" + $0 } + names.addresses.map { "IP:" + $0 }
        // A comma would start another name.
        guard !alternatives.contains(where: { $0.contains(",") }) else { throw Self.failure }
        let serverKey = try SigningKey()
        // Python's strict verification requires both key identifiers.
        let certificate: Certificate = try Self.sign(
            name: names.commonName ?? "server", key: serverKey, validity: validity, issuer: issuer, issuerKey: key,
            extensions: [
                (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
                (NID_ext_key_usage, "serverAuth"), (NID_subject_key_identifier, "hash"),
                (NID_authority_key_identifier, "keyid,issuer"),
                (NID_subject_alt_name, alternatives.joined(separator: ",")),
            ])
        let chain: [Certificate] = [certificate, issuer] + bundle.filter { $0 !== issuer }
        return TLSMaterial(certificate: chain.flatMap(\.pem), key: serverKey.pem)
    }

    /// - Parameter issuer: Nil for a self-signed certificate.
    private static func sign(
        name: String, key: SigningKey, validity: ClosedRange<Int64>, issuer: Certificate?, issuerKey: SigningKey,
        extensions: [(id: Int32, value: String)]
    ) throws(TLSMaterialError) -> Certificate {
        ERR_clear_error()
        guard let new = unsafe X509_new() else { throw failure }
        let certificate = unsafe Certificate(owning: new)
        let signer: Certificate = issuer ?? certificate
        // RFC 5280 limits a common name to 64 characters.
        let commonName: [UInt8] = Array(String(String.UnicodeScalarView(name.unicodeScalars.prefix(64))).utf8)
        guard unsafe X509_set_version(new, Int(X509_VERSION_3)) == 1,
            unsafe ASN1_INTEGER_set_uint64(X509_get_serialNumber(new), .random(in: 1 ... .max)) == 1,
            unsafe ASN1_TIME_set(X509_getm_notBefore(new), Int(validity.lowerBound)) != nil,
            unsafe ASN1_TIME_set(X509_getm_notAfter(new), Int(validity.upperBound)) != nil,
            unsafe X509_NAME_add_entry_by_NID(
                X509_get_subject_name(new), NID_commonName, MBSTRING_FLAG, commonName, Int32(commonName.count), -1, 0)
                == 1,
            unsafe X509_set_issuer_name(new, X509_get_subject_name(signer.pointer)) == 1,
            unsafe X509_set_pubkey(new, key.pointer) == 1,
            extensions.allSatisfy({ unsafe copenssl_add_extension(new, signer.pointer, $0.id, $0.value) == 1 }),
            // Without a digest, OpenSSL chooses the one that suits the key.
            unsafe X509_sign(new, issuerKey.pointer, nil) > 0
        else { throw failure }
        return certificate
    }

    fileprivate static var failure: TLSMaterialError {
        TLSMaterialError(
            part: .key, why: "cannot sign a certificate: \(TLSFailure.newestReason().text)",
            expected: "an RSA, ECDSA or Ed25519 key")
    }
}

/// An owned OpenSSL private key.
@safe private final class SigningKey: @unchecked Sendable {
    let pointer: OpaquePointer

    /// Generates a P-256 key.
    init() throws(TLSMaterialError) {
        guard let key = unsafe copenssl_generate_p256() else { throw CertificateAuthority.failure }
        unsafe pointer = key
    }

    init(pem: [UInt8]) throws(TLSMaterialError) {
        defer { ERR_clear_error() }
        guard let key = unsafe copenssl_private_key(pem, Int32(clamping: pem.count)) else { throw .unreadableKey }
        unsafe pointer = key
    }

    deinit { unsafe EVP_PKEY_free(pointer) }

    var pem: [UInt8] { unsafe output { unsafe PEM_write_bio_PrivateKey($0, pointer, nil, nil, 0, nil, nil) } }
}

extension Certificate {
    var pem: [UInt8] { unsafe output { unsafe PEM_write_bio_X509($0, pointer) } }
    var der: [UInt8] { unsafe output { unsafe i2d_X509_bio($0, pointer) } }
}

/// Returns what `write` writes to a memory BIO. Only a lack of memory can make that fail.
@unsafe private func output(of write: (OpaquePointer?) -> Int32) -> [UInt8] {
    let sink = unsafe BIO_new(BIO_s_mem())
    defer { unsafe BIO_free(sink) }
    let isWritten: Bool = unsafe sink != nil && write(sink) == 1
    precondition(isWritten, "out of memory while encoding a certificate or key")
    var bytes = [UInt8](repeating: 0, count: unsafe BIO_ctrl_pending(sink))
    _ = unsafe BIO_read(sink, &bytes, Int32(clamping: bytes.count))
    return bytes
}
