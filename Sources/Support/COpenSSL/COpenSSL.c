#include "COpenSSL.h"

// By default OpenSSL frees its global state at exit, and threads that are still encrypting or hashing would read freed
// memory. The first call to OpenSSL decides this behaviour, so make that call before main.
__attribute__((constructor)) static void keep_tables_at_exit(void) {
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}
