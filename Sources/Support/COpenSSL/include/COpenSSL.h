// The system's OpenSSL 3, with wrapper functions for the macros that Swift cannot call.
#pragma once
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <string.h>

static inline int copenssl_no_password(char *buffer, int size, int writing, void *argument) {
    (void)buffer, (void)size, (void)writing, (void)argument;
    return -1;
}
/// Returns the first private key in a PEM text, or NULL if there is none or it is encrypted. The password callback
/// stops OpenSSL from prompting at the terminal.
static inline EVP_PKEY *copenssl_private_key(const void *pem, int count) {
    BIO *text = BIO_new_mem_buf(pem, count);
    EVP_PKEY *key = text ? PEM_read_bio_PrivateKey(text, NULL, copenssl_no_password, NULL) : NULL;
    BIO_free(text);
    return key;
}

/// Returns whether the error means that a PEM text ended cleanly between blocks.
static inline int copenssl_is_pem_end(unsigned long error) {
    return ERR_GET_LIB(error) == ERR_LIB_PEM && ERR_GET_REASON(error) == PEM_R_NO_START_LINE;
}
/// Returns the SSL_R_… reason of a libssl error, or 0 for errors from other libraries.
static inline int copenssl_tls_reason(unsigned long error) {
    return ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
}

/// Frees memory that OpenSSL allocated for the caller.
static inline void copenssl_free(void *memory) { OPENSSL_free(memory); }

/// Raises the minimum protocol version. A higher minimum from the system configuration is preserved.
static inline int copenssl_demand_version(SSL_CTX *context, int version) {
    return SSL_CTX_get_min_proto_version(context) >= version || SSL_CTX_set_min_proto_version(context, version);
}
static inline void copenssl_refuse_renegotiation(SSL_CTX *context) {
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
}
static inline void copenssl_set_mode(SSL_CTX *context, long mode) { SSL_CTX_set_mode(context, mode); }
static inline void copenssl_set_session_cache(SSL_CTX *context, long mode) {
    SSL_CTX_set_session_cache_mode(context, mode);
}
static inline int copenssl_add_chain_certificate(SSL_CTX *context, X509 *certificate) {
    return SSL_CTX_add1_chain_cert(context, certificate) == 1;
}
static inline int copenssl_set_server_name(SSL *ssl, const char *name) {
    return SSL_set_tlsext_host_name(ssl, name) == 1;
}

static inline int copenssl_take_name(SSL *ssl, int *alert, void *argument) {
    (void)ssl, (void)alert, (void)argument;
    return SSL_TLSEXT_ERR_OK;
}
/// Makes a server accept any SNI name. OpenSSL stores the name in the session only if a callback accepts it.
static inline void copenssl_take_names(SSL_CTX *context) {
    SSL_CTX_set_tlsext_servername_callback(context, copenssl_take_name);
}

/// Selects the first of our ALPN protocols that the client offers. The handshake fails if there is none.
///
/// `own` is a NUL-terminated list of length-prefixed protocol names.
static inline int copenssl_select_protocol(const unsigned char **chosen, unsigned char *chosen_count, const char *own,
                                           const unsigned char *offered, unsigned offered_count) {
    int result = SSL_select_next_proto((unsigned char **)chosen, chosen_count, (const unsigned char *)own,
                                       (unsigned)strlen(own), offered, offered_count);
    return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

/// Makes reads from an empty memory BIO report "retry" instead of end of file.
static inline void copenssl_wait_when_empty(BIO *bio) { BIO_set_mem_eof_return(bio, -1); }

static inline EVP_PKEY *copenssl_generate_p256(void) { return EVP_EC_gen("P-256"); }
/// Adds an extension whose value is written as in openssl.cnf.
static inline int copenssl_add_extension(X509 *certificate, X509 *issuer, int id, const char *value) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509V3_set_ctx_nodb(&context);
    X509_EXTENSION *extension = X509V3_EXT_nconf_nid(NULL, &context, id, value);
    int is_added = extension && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

static inline STACK_OF(X509) *copenssl_new_chain(void) { return sk_X509_new_null(); }
static inline void copenssl_free_chain(STACK_OF(X509) *chain) { sk_X509_pop_free(chain, X509_free); }

static inline int copenssl_count(const GENERAL_NAMES *names) { return sk_GENERAL_NAME_num(names); }
static inline const GENERAL_NAME *copenssl_name(const GENERAL_NAMES *names, int index) {
    return sk_GENERAL_NAME_value(names, index);
}
