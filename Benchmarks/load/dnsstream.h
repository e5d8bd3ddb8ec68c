// The stream transports of dnsload: DNS over TCP (RFC 7766), over TLS (RFC 7858), and over HTTPS (RFC 8484) with POST
// requests on HTTP/2. Only streamOpen blocks. A closed connection, a reset stream or an HTTP status other than 200
// ends the program with status 2. The server's certificate is the benchmark's own and is not verified.
#include <fcntl.h>
#include <nghttp2/nghttp2.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

enum {
    inputSize = 1 << 18,    // holds several responses of 65,535 bytes
    outputSize = 1 << 16,
    querySizeMax = 512,
    httpBodySizeMax = 4096,
};

typedef enum { overUDP, overTCP, overTLS, overHTTPS } Transport;
typedef void ResponseHandler(void *context, const uint8_t *response, size_t length, uint64_t time);

typedef struct {
    int fd;
    SSL *tls;
    nghttp2_session *http;
    ResponseHandler *handler;
    void *context;
    uint64_t time;          // of the read that is being processed
    size_t inputEnd, outputStart, outputEnd;
    uint8_t input[inputSize], output[outputSize];
} Stream;

// One HTTP request. `bytes` holds the query until it is sent, and then the response.
typedef struct { size_t length; bool isDNSMessage; uint8_t bytes[httpBodySizeMax]; } Exchange;

static void streamFail(const char *what, const char *why) {
    fprintf(stderr, "dnsload: %s: %s\n", what, why);
    ERR_print_errors_fp(stderr);
    exit(2);
}

// MARK: bytes

// Converts the result of SSL_read or SSL_write to a byte count, which is 0 if the call would block.
static size_t tlsProgress(Stream *stream, int result) {
    if (result > 0) return (size_t)result;
    int error = SSL_get_error(stream->tls, result);
    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) streamFail("TLS", "the connection was closed");
    return 0;
}

static size_t readSome(Stream *stream, uint8_t *to, size_t capacity) {
    if (!stream->tls) {
        ssize_t length = recv(stream->fd, to, capacity, 0);
        if (length == 0) streamFail("TCP", "the server closed the connection");
        return length > 0 ? (size_t)length : 0;
    }
    size_t total = 0, length;
    do {
        total += length = tlsProgress(stream, SSL_read(stream->tls, to + total, (int)(capacity - total)));
    } while (length && total < capacity && SSL_has_pending(stream->tls));
    return total;
}

static size_t writeSome(Stream *stream, const uint8_t *from, size_t length) {
    if (stream->tls) return tlsProgress(stream, SSL_write(stream->tls, from, (int)length));
    ssize_t sent = send(stream->fd, from, length, MSG_NOSIGNAL);
    return sent > 0 ? (size_t)sent : 0;
}

// MARK: HTTP/2

static ssize_t httpSend(nghttp2_session *session, const uint8_t *bytes, size_t length, int flags, void *user) {
    Stream *stream = user;
    if (length > outputSize - stream->outputEnd) return NGHTTP2_ERR_WOULDBLOCK;
    memcpy(stream->output + stream->outputEnd, bytes, length);
    stream->outputEnd += length;
    return (ssize_t)length;
}

static ssize_t httpRequestBody(nghttp2_session *session, int32_t id, uint8_t *to, size_t capacity, uint32_t *flags,
                               nghttp2_data_source *source, void *user) {
    Exchange *exchange = source->ptr;
    size_t length = exchange->length < capacity ? exchange->length : capacity;
    memcpy(to, exchange->bytes, length);
    exchange->length -= length;
    memmove(exchange->bytes, exchange->bytes + length, exchange->length);
    if (!exchange->length) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)length;
}

// nghttp2 terminates names and values with a zero byte.
static int httpHeader(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t nameLength,
                      const uint8_t *value, size_t valueLength, uint8_t flags, void *user) {
    Exchange *exchange = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    const char *key = (const char *)name, *text = (const char *)value;
    if (!strcmp(key, ":status") && strcmp(text, "200")) streamFail("HTTP status", text);
    if (exchange && !strcmp(key, "content-type")) exchange->isDNSMessage = !strcmp(text, "application/dns-message");
    return 0;
}

static int httpData(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *bytes, size_t length,
                    void *user) {
    Exchange *exchange = nghttp2_session_get_stream_user_data(session, id);
    if (!exchange || length > httpBodySizeMax - exchange->length) streamFail("HTTP/2", "unexpected response data");
    memcpy(exchange->bytes + exchange->length, bytes, length);
    exchange->length += length;
    return 0;
}

static int httpClosed(nghttp2_session *session, int32_t id, uint32_t error, void *user) {
    Stream *stream = user;
    Exchange *exchange = nghttp2_session_get_stream_user_data(session, id);
    if (error) streamFail("HTTP/2 stream reset", nghttp2_http2_strerror(error));
    if (!exchange || !exchange->isDNSMessage) streamFail("HTTP/2", "the content type is not application/dns-message");
    stream->handler(stream->context, exchange->bytes, exchange->length, stream->time);
    free(exchange);
    return 0;
}

static void httpOpen(Stream *stream) {
    const uint8_t *protocol;
    unsigned length;
    SSL_get0_alpn_selected(stream->tls, &protocol, &length);
    if (length != 2 || memcmp(protocol, "h2", 2)) streamFail("TLS", "the server did not select HTTP/2");
    nghttp2_session_callbacks *callbacks;
    if (nghttp2_session_callbacks_new(&callbacks)) streamFail("HTTP/2", "out of memory");
    nghttp2_session_callbacks_set_send_callback(callbacks, httpSend);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, httpHeader);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, httpData);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, httpClosed);
    if (nghttp2_session_client_new(&stream->http, callbacks, stream)) streamFail("HTTP/2", "out of memory");
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(stream->http, 0, &(nghttp2_settings_entry){NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, 1);
    // Browsers also open the connection's window wide, which avoids frequent WINDOW_UPDATE frames.
    nghttp2_session_set_local_window_size(stream->http, 0, 0, 1 << 24);
}

#define HEADER(name, value) {(uint8_t *)(name), (uint8_t *)(value), strlen(name), strlen(value), 0}

static void httpQueue(Stream *stream, const uint8_t *query, size_t length) {
    Exchange *exchange = malloc(sizeof *exchange);
    if (!exchange) streamFail("HTTP/2", "out of memory");
    exchange->length = length;
    exchange->isDNSMessage = false;
    memcpy(exchange->bytes, query, length);
    char size[24];
    snprintf(size, sizeof size, "%zu", length);
    nghttp2_nv headers[] = {
        HEADER(":method", "POST"), HEADER(":scheme", "https"), HEADER(":authority", "localhost"),
        HEADER(":path", "/dns-query"), HEADER("accept", "application/dns-message"),
        HEADER("content-type", "application/dns-message"), HEADER("content-length", size)};
    nghttp2_data_provider body = {.source.ptr = exchange, .read_callback = httpRequestBody};
    int id = nghttp2_submit_request(stream->http, NULL, headers, sizeof headers / sizeof *headers, &body, exchange);
    if (id < 0) streamFail("HTTP/2", nghttp2_strerror(id));
}

// MARK: streams

static void tlsOpen(Stream *stream, const char *alpn) {
    static SSL_CTX *context;
    if (!context && !(context = SSL_CTX_new(TLS_client_method()))) streamFail("TLS", "cannot create a context");
    if (!(stream->tls = SSL_new(context))) streamFail("TLS", "out of memory");
    SSL_set_fd(stream->tls, stream->fd);
    SSL_set_mode(stream->tls, SSL_MODE_ENABLE_PARTIAL_WRITE);
    SSL_set_read_ahead(stream->tls, 1);
    // Every server gets the same protocol version and cipher, whatever it prefers.
    SSL_set_min_proto_version(stream->tls, TLS1_3_VERSION);
    SSL_set_ciphersuites(stream->tls, "TLS_AES_128_GCM_SHA256");
    SSL_set_alpn_protos(stream->tls, (const uint8_t *)alpn, (unsigned)strlen(alpn));
    if (SSL_connect(stream->tls) != 1) streamFail("TLS", "the handshake failed");
}

// Takes a connected, blocking socket and completes the TLS handshake, if any.
static Stream *streamOpen(int fd, Transport transport, ResponseHandler *handler, void *context) {
    Stream *stream = calloc(1, sizeof *stream);
    if (!stream) streamFail("TCP", "out of memory");
    stream->fd = fd;
    stream->handler = handler;
    stream->context = context;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 10}, sizeof(struct timeval));
    if (transport != overTCP) tlsOpen(stream, transport == overTLS ? "\003dot" : "\002h2");
    if (transport == overHTTPS) httpOpen(stream);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    return stream;
}

static bool streamHasRoom(const Stream *stream) { return stream->outputEnd + 2 + querySizeMax <= outputSize; }

static bool streamHasOutput(const Stream *stream) {
    return stream->outputEnd || (stream->http && nghttp2_session_want_write(stream->http));
}

// Adds a query for the next streamFlush. The caller has checked streamHasRoom.
static void streamQueue(Stream *stream, const uint8_t *query, size_t length) {
    if (stream->http) { httpQueue(stream, query, length); return; }
    uint8_t *frame = stream->output + stream->outputEnd;
    frame[0] = (uint8_t)(length >> 8);
    frame[1] = (uint8_t)length;
    memcpy(frame + 2, query, length);
    stream->outputEnd += 2 + length;
}

static void streamFlush(Stream *stream) {
    int error = stream->http ? nghttp2_session_send(stream->http) : 0;
    if (error) streamFail("HTTP/2", nghttp2_strerror(error));
    while (stream->outputStart < stream->outputEnd) {
        size_t sent = writeSome(stream, stream->output + stream->outputStart, stream->outputEnd - stream->outputStart);
        if (!sent) return;
        stream->outputStart += sent;
    }
    stream->outputStart = stream->outputEnd = 0;
}

// Reads what has arrived and calls the handler for each complete response.
static void streamReceive(Stream *stream) {
    size_t length = readSome(stream, stream->input + stream->inputEnd, inputSize - stream->inputEnd);
    if (!length) return;
    stream->time = now(CLOCK_MONOTONIC);
    if (stream->http) {
        ssize_t result = nghttp2_session_mem_recv(stream->http, stream->input, length);
        if (result < 0) streamFail("HTTP/2", nghttp2_strerror((int)result));
        return;
    }
    size_t start = 0, end = stream->inputEnd + length;
    while (end - start >= 2) {
        size_t frame = (size_t)(stream->input[start] << 8 | stream->input[start + 1]);
        if (end - start < 2 + frame) break;
        stream->handler(stream->context, stream->input + start + 2, frame, stream->time);
        start += 2 + frame;
    }
    memmove(stream->input, stream->input + start, end - start);
    stream->inputEnd = end - start;
}
