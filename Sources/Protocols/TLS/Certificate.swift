import COpenSSL
import NIOCore

// SAFETY, for this whole file:
// - `Certificate` is `@unchecked Sendable` because an X509 is never modified after parsing, and OpenSSL allows reads
//   from any thread. It owns one reference and releases it once.
// - Names and strings borrowed from a certificate are copied immediately. Memory that OpenSSL allocates for the caller
//   (`d2i`, `to_UTF8`) is freed in the same function.

/// An owned OpenSSL X509 certificate.
@safe final class Certificate: @unchecked Sendable {
    let pointer: OpaquePointer

    /// Takes ownership of one reference.
    @unsafe init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

    deinit { unsafe X509_free(pointer) }

    /// Parses all certificates in a PEM text. Returns nil if there are none or one is malformed.
    static func all(in text: [UInt8]) -> [Certificate]? {
        ERR_clear_error()
        return unsafe text.withUnsafeBytes { text in
            let source = unsafe BIO_new_mem_buf(text.baseAddress, Int32(clamping: text.count))
            defer {
                unsafe BIO_free(source)
                ERR_clear_error()
            }
            var found: [Certificate] = []
            while let next = unsafe PEM_read_bio_X509(source, nil, copenssl_no_password, nil) {
                unsafe found.append(Certificate(owning: next))
            }
            return copenssl_is_pem_end(ERR_peek_last_error()) == 1 && !found.isEmpty ? found : nil
        }
    }

    /// The end of the validity period as text, and whether it has passed. `notBefore` is the same for the start.
    var notAfter: (isPast: Bool, text: String) { unsafe Self.read(X509_get0_notAfter(pointer)) }
    var notBefore: (isPast: Bool, text: String) { unsafe Self.read(X509_get0_notBefore(pointer)) }

    /// The expiry time, in Unix seconds.
    var expiry: Int64 {
        let start = unsafe ASN1_TIME_set(nil, 0)
        defer { unsafe ASN1_STRING_free(start) }
        var (days, seconds): (Int32, Int32) = (0, 0)
        guard unsafe ASN1_TIME_diff(&days, &seconds, start, X509_get0_notAfter(pointer)) == 1 else { return 0 }
        return Int64(days) * 86_400 + Int64(seconds)
    }

    /// The seconds until a certificate expires, which are negative if it has.
    @unsafe static func secondsUntilExpiry(of certificate: OpaquePointer) -> Int64 {
        var (days, seconds): (Int32, Int32) = (0, 0)
        guard unsafe ASN1_TIME_diff(&days, &seconds, nil, X509_get0_notAfter(certificate)) == 1 else { return 0 }
        return Int64(days) * 86_400 + Int64(seconds)
    }

    @unsafe private static func read(_ time: UnsafePointer<ASN1_TIME>?) -> (isPast: Bool, text: String) {
        var parts = unsafe tm()
        guard unsafe ASN1_TIME_to_tm(time, &parts) == 1 else { return (false, "an invalid time") }
        func twoDigits(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let day = unsafe "\(parts.tm_year + 1_900)-\(twoDigits(parts.tm_mon + 1))-\(twoDigits(parts.tm_mday))"
        let text = unsafe "\(day)T\(twoDigits(parts.tm_hour)):\(twoDigits(parts.tm_min)):\(twoDigits(parts.tm_sec))Z"
        return (unsafe X509_cmp_current_time(time) < 0, text)
    }

    var names: CertificateNames {
        var names = CertificateNames()
        let subject = unsafe X509_get_subject_name(pointer)
        let index = unsafe X509_NAME_get_index_by_NID(subject, NID_commonName, -1)
        if index >= 0 {
            names.commonName = unsafe Self.text(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)))
        }
        let alternativeNames = unsafe OpaquePointer(X509_get_ext_d2i(pointer, NID_subject_alt_name, nil, nil))
        defer { unsafe GENERAL_NAMES_free(alternativeNames) }
        for index in 0..<max(0, unsafe copenssl_count(alternativeNames)) {
            var kind: Int32 = 0
            guard let value = unsafe GENERAL_NAME_get0_value(copenssl_name(alternativeNames, index), &kind) else {
                continue
            }
            switch kind {
            case GEN_DNS:
                if let name = unsafe Self.text(value.assumingMemoryBound(to: ASN1_STRING.self)) {
                    names.dnsNames.append(name)
                }
            case GEN_IPADD:
                let string = unsafe value.assumingMemoryBound(to: ASN1_STRING.self)
                let bytes = unsafe UnsafeRawBufferPointer(
                    start: ASN1_STRING_get0_data(string), count: Int(ASN1_STRING_length(string)))
                let address = unsafe try? SocketAddress(packedIPAddress: ByteBuffer(bytes: bytes), port: 0)
                if let text = address?.ipAddress { names.addresses.append(text) }
            default: continue
            }
        }
        return names
    }

    @unsafe private static func text(_ string: UnsafePointer<ASN1_STRING>?) -> String? {
        var bytes: UnsafeMutablePointer<UInt8>?
        let count = unsafe ASN1_STRING_to_UTF8(&bytes, string)
        guard count >= 0 else { return nil }
        defer { unsafe copenssl_free(bytes) }
        return unsafe String(decoding: UnsafeBufferPointer(start: bytes, count: Int(count)), as: UTF8.self)
    }
}

/// The names that a certificate is issued for.
package struct CertificateNames: Sendable, Hashable {
    /// The subject's common name.
    package var commonName: String?
    /// The DNS names among the subject alternative names (RFC 5280 §4.2.1.6).
    package var dnsNames: [String]
    /// The IP addresses among the subject alternative names.
    package var addresses: [String]

    package init(commonName: String? = nil, dnsNames: [String] = [], addresses: [String] = []) {
        self.commonName = commonName
        self.dnsNames = dnsNames
        self.addresses = addresses
    }
}

extension CertificateNames: CustomStringConvertible {
    /// `common_name=…, alternative_names=…,…`. Control characters are replaced, because the names are untrusted.
    package var description: String {
        let alternativeNames = dnsNames + addresses
        let text = [
            commonName.map { "common_name=\($0)" },
            alternativeNames.isEmpty ? nil : "alternative_names=\(alternativeNames.joined(separator: ","))",
        ].compactMap(\.self).joined(separator: ", ")
        var line = String.UnicodeScalarView()
        for scalar in text.unicodeScalars { line.append(scalar.properties.generalCategory == .control ? "?" : scalar) }
        return String(line)
    }
}
