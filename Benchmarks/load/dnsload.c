// dnsload: queries a DNS server as fast as it responds (or at a fixed rate), checks every response, and reads the
// server's CPU time around the measured part. One thread. Prints one JSON object.
//
// The number of outstanding queries is limited. A response is correct if its ID, QR bit, question, RCODE, number of
// answer records and, if the query file gives one, address are as expected. A query is lost after one second without a
// response. At a fixed rate (-r) the loop is open: latency counts from the time at which the query was due.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "measuring.h"
#include "dnsstream.h"

enum {
    batchSize = 64,         // messages of one recvmmsg or sendmmsg
    slotBits = 10,          // maximum outstanding queries per socket
    slotCount = 1 << slotBits,
    receiveSize = 8192,
    paddingBlock = 128,     // RFC 8467 §4.1
    lostAfter = 1000000000, // nanoseconds
    retriesMax = 5,
};

typedef struct {
    uint32_t offset;
    uint16_t length, questionLength, minAnswers;
    uint8_t rcode, tries, address[4];
    bool hasAddress;
} Query;
typedef struct { uint64_t sent; uint32_t query; uint16_t id; bool live; } Slot;
typedef struct {
    int fd;
    uint32_t outstanding, freeCount, turn;
    Slot slots[slotCount];
    uint16_t freeSlots[slotCount];
    Stream *stream;                 // NULL for UDP
} Connection;

static struct {
    const char *host, *queries, *pids;
    int port, connections, window, edns, networks;
    double seconds, warmup, rate;
    uint32_t first;
    Transport transport;
    bool once, truncationAllowed, anyAnswer, yields, drains, dnssecOK;
} option = {.host = "127.0.0.1", .connections = 12, .window = 192, .seconds = 1, .warmup = 0.3};

static uint8_t *wire;               // all queries in wire format, concatenated
static size_t wireLength, wireCapacity;
static Query *queries;
static uint32_t queryCount, queryCapacity, cursor, asked;
static uint32_t *again, againCount; // with -o: the queries whose response was lost
static struct {
    uint64_t ok, badRcode, badCount, badQuestion, badAddress, unknown, lost, truncated, answers, octets, blocked;
} count;
static bool measuring;
static volatile sig_atomic_t stopping;

static void stop(int signal) { (void)signal; stopping = 1; }

static void fail(const char *what) {
    fprintf(stderr, "dnsload: %s: %s\n", what, strerror(errno));
    exit(2);
}

// MARK: queries

static void append(const void *bytes, size_t length) {
    if (wireLength + length > wireCapacity) {
        wireCapacity = (wireCapacity + length) * 2;
        if (!(wire = realloc(wire, wireCapacity))) fail("memory");
    }
    memcpy(wire + wireLength, bytes, length);
    wireLength += length;
}

static int typeCode(const char *name) {
    static const struct { const char *name; int code; } types[] = {
        {"A", 1}, {"NS", 2}, {"SOA", 6}, {"TXT", 16}, {"AAAA", 28}, {"SRV", 33}};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (!strcmp(name, types[i].name)) return types[i].code;
    return atoi(name);
}

// Appends the OPT record of the query that starts at `offset`. Encrypted queries are padded, as real clients do.
static void appendOPT(size_t offset) {
    append((uint8_t[9]){0, 0, 41, (uint8_t)(option.edns >> 8), (uint8_t)option.edns, 0, 0, option.dnssecOK << 7}, 9);
    if (option.transport != overTLS && option.transport != overHTTPS) { append((uint8_t[2]){0}, 2); return; }
    uint8_t padding = (uint8_t)(-(wireLength - offset + 6) % paddingBlock);
    append((uint8_t[6 + paddingBlock]){0, (uint8_t)(4 + padding), 0, 12, 0, padding}, 6u + padding);
}

// Lines: NAME TYPE RCODE MINIMUM-NUMBER-OF-ANSWER-RECORDS [IPV4-ADDRESS-OF-THE-FIRST-RECORD]
static void readQueries(void) {
    FILE *file = fopen(option.queries, "r");
    if (!file) fail(option.queries);
    char line[512], name[256], type[16], address[16];
    int rcode, minAnswers;
    while (fgets(line, sizeof line, file)) {
        int fields = sscanf(line, "%255s %15s %d %d %15s", name, type, &rcode, &minAnswers, address);
        if (fields < 4) continue;
        if (queryCount == queryCapacity) {
            queryCapacity = queryCapacity ? queryCapacity * 2 : 4096;
            if (!(queries = realloc(queries, queryCapacity * sizeof *queries))) fail("memory");
        }
        Query *query = &queries[queryCount++];
        *query = (Query){.offset = (uint32_t)wireLength, .rcode = (uint8_t)rcode, .minAnswers = (uint16_t)minAnswers};
        query->hasAddress = fields == 5;
        if (query->hasAddress && inet_pton(AF_INET, address, query->address) != 1) { errno = EINVAL; fail(address); }
        append((uint8_t[12]){[2] = 1 /* RD, as stub resolvers ask */, [5] = 1, [11] = option.edns ? 1 : 0}, 12);
        for (char *label = name; *label;) {
            size_t length = strcspn(label, ".");
            if (length > 63) { fprintf(stderr, "dnsload: label too long: %s\n", name); exit(2); }
            if (length) { append((uint8_t[1]){(uint8_t)length}, 1); append(label, length); }
            label += length + (label[length] == '.');
        }
        int code = typeCode(type);
        append((uint8_t[5]){0, (uint8_t)(code >> 8), (uint8_t)code, 0, 1}, 5);
        query->questionLength = (uint16_t)(wireLength - query->offset - 12);
        if (option.edns) appendOPT(query->offset);
        query->length = (uint16_t)(wireLength - query->offset);
    }
    fclose(file);
    if (!queryCount) { fprintf(stderr, "dnsload: %s: no queries\n", option.queries); exit(2); }
    cursor = option.first % queryCount;
    if (!(again = calloc(queryCount, sizeof *again))) fail("memory");
}

// Selects the next query. With -o, returns false when all have been sent.
static bool nextQuery(uint32_t *query) {
    if (againCount) { *query = again[--againCount]; return true; }
    if (option.once && asked == queryCount) return false;
    *query = cursor;
    if (++cursor == queryCount) cursor = 0;
    asked += option.once;
    return true;
}

// Writes the next query with a unique ID. Returns its length, or 0 if there is none.
static size_t arm(Connection *connection, uint8_t *to, uint64_t time) {
    uint32_t next;
    if (!connection->freeCount || !nextQuery(&next)) return 0;
    Query *query = &queries[next];
    uint16_t place = connection->freeSlots[--connection->freeCount];
    // The upper bits differ at each use of a slot, so that a late answer is not taken for a new one.
    uint16_t id = (uint16_t)(connection->turn++ << slotBits | place);
    connection->slots[place] = (Slot){.sent = time, .query = next, .id = id, .live = true};
    connection->outstanding++;
    memcpy(to, wire + query->offset, query->length);
    to[0] = (uint8_t)(id >> 8);
    to[1] = (uint8_t)id;
    return query->length;
}

static void release(Connection *connection, Slot *slot) {
    slot->live = false;
    connection->outstanding--;
    connection->freeSlots[connection->freeCount++] = (uint16_t)(slot - connection->slots);
}

// MARK: answers

// Returns whether the first answer record is an A record with the expected address.
static bool hasExpectedAddress(const Query *query, const uint8_t *answer, size_t length) {
    size_t at = 12u + query->questionLength;
    while (at < length && answer[at] && answer[at] < 0xC0) at += 1u + answer[at];
    at += at < length && answer[at] ? 2 : 1;
    return at + 14 <= length && !memcmp(answer + at, "\0\1\0\1", 4) && !memcmp(answer + at + 8, "\0\4", 2) &&
           !memcmp(answer + at + 10, query->address, 4);
}

static void check(void *context, const uint8_t *answer, size_t length, uint64_t time) {
    Connection *connection = context;
    if (length < 12 || !(answer[2] & 0x80)) { count.unknown++; return; }
    uint16_t id = (uint16_t)(answer[0] << 8 | answer[1]);
    Slot *slot = &connection->slots[id & (slotCount - 1)];
    if (!slot->live || slot->id != id) { count.unknown++; return; }
    const Query *query = &queries[slot->query];
    bool hasQuestion =
        length >= 12u + query->questionLength && !memcmp(answer + 12, wire + query->offset + 12, query->questionLength);
    // After a long stall, the late response to a lost query can have the ID of a new one.
    if (!hasQuestion && count.unknown < count.lost) { count.unknown++; return; }
    uint64_t sent = slot->sent;
    release(connection, slot);
    if (measuring) record(time > sent ? time - sent : 0);
    if (!hasQuestion) { count.badQuestion++; return; }
    bool truncated = answer[2] & 2;
    int answers = answer[6] << 8 | answer[7];
    count.truncated += truncated;
    if (option.anyAnswer) { count.ok++; count.octets += length; return; }
    if ((answer[3] & 15) != query->rcode) { count.badRcode++; return; }
    if (answers < query->minAnswers && !(truncated && option.truncationAllowed)) { count.badCount++; return; }
    if (query->hasAddress && !hasExpectedAddress(query, answer, length)) { count.badAddress++; return; }
    count.ok++;
    count.answers += (uint64_t)answers;
    count.octets += length;
}

static void dropLost(Connection *connections, uint64_t time) {
    for (int i = 0; i < option.connections; i++) {
        Connection *connection = &connections[i];
        for (int place = 0; connection->outstanding && place < slotCount; place++) {
            Slot *slot = &connection->slots[place];
            if (!slot->live || time < slot->sent + lostAfter) continue;
            release(connection, slot);
            count.lost++;
            if (option.once && ++queries[slot->query].tries < retriesMax) again[againCount++] = slot->query;
        }
    }
}

// MARK: sockets

static struct mmsghdr received[batchSize], sending[batchSize];
static struct iovec receivedParts[batchSize], sendingParts[batchSize];
static uint8_t receivedBytes[batchSize][receiveSize], sendingBytes[batchSize][querySizeMax];

static void receiveUDP(Connection *connection) {
    for (int i = 0; i < batchSize; i++) received[i].msg_hdr.msg_flags = 0;
    int messages = recvmmsg(connection->fd, received, batchSize, MSG_DONTWAIT, NULL);
    uint64_t time = now(CLOCK_MONOTONIC);
    for (int i = 0; i < messages; i++) check(connection, receivedBytes[i], received[i].msg_len, time);
}

static void receive(Connection *connection) {
    if (connection->stream) streamReceive(connection->stream);
    else receiveUDP(connection);
}

// Sends up to `wanted` queries and returns how many.
static int sendUDP(Connection *connection, int wanted, uint64_t time) {
    int messages = 0;
    while (messages < wanted && messages < batchSize) {
        size_t length = arm(connection, sendingBytes[messages], time);
        if (!length) break;
        sendingParts[messages++].iov_len = length;
    }
    for (int done = 0; done < messages;) {
        int sent = sendmmsg(connection->fd, sending + done, (unsigned)(messages - done), 0);
        if (sent > 0) done += sent;
        else if (errno != EAGAIN && errno != EINTR && errno != ECONNREFUSED && errno != ENOBUFS) fail("sendmmsg");
        else if (stopping) break;
    }
    return messages;
}

static int sendStream(Connection *connection, int wanted, uint64_t time) {
    int messages = 0;
    for (; messages < wanted && streamHasRoom(connection->stream); messages++) {
        size_t length = arm(connection, sendingBytes[0], time);
        if (!length) break;
        streamQueue(connection->stream, sendingBytes[0], length);
    }
    streamFlush(connection->stream);
    return messages;
}

static Connection *openConnections(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)option.port)};
    if (inet_pton(AF_INET, option.host, &address.sin_addr) != 1) { errno = EINVAL; fail(option.host); }
    Connection *connections = calloc((size_t)option.connections, sizeof *connections);
    if (!connections) fail("memory");
    for (int i = 0; i < option.connections; i++) {
        Connection *connection = &connections[i];
        int size = 4 << 20;
        bool isStream = option.transport != overUDP;
        connection->fd = socket(AF_INET, isStream ? SOCK_STREAM : SOCK_DGRAM, 0);
        if (connection->fd < 0) fail("socket");
        if (!isStream) setsockopt(connection->fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
        if (option.networks > 0) {
            uint32_t network = (uint32_t)(i * option.networks / option.connections);
            struct sockaddr_in source = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7f010001 + (network << 8))};
            if (bind(connection->fd, (struct sockaddr *)&source, sizeof source)) fail("bind");
        }
        if (connect(connection->fd, (struct sockaddr *)&address, sizeof address)) fail("connect");
        if (isStream) connection->stream = streamOpen(connection->fd, option.transport, check, connection);
        connection->turn = (uint32_t)i * 7;
        for (int place = slotCount; place > 0;) connection->freeSlots[connection->freeCount++] = (uint16_t)--place;
    }
    for (int i = 0; i < batchSize; i++) {
        receivedParts[i] = (struct iovec){receivedBytes[i], receiveSize};
        sendingParts[i].iov_base = sendingBytes[i];
        received[i].msg_hdr.msg_iov = &receivedParts[i];
        sending[i].msg_hdr.msg_iov = &sendingParts[i];
        received[i].msg_hdr.msg_iovlen = sending[i].msg_hdr.msg_iovlen = 1;
    }
    return connections;
}

// MARK: the run

// One pass over all connections. At a fixed rate, `due` is the number of queries that should have been sent so far.
static void turn(Connection *connections, uint64_t start, uint64_t *sent) {
    int each = option.window / option.connections > 0 ? option.window / option.connections : 1;
    for (int i = 0; i < option.connections; i++) {
        Connection *connection = &connections[i];
        if (connection->outstanding) receive(connection);
        int room = each - (int)connection->outstanding;
        // Small refills would make small batches, whose cost would be the generator's choice and not the server's.
        bool refill = room >= (each < 8 ? 1 : each / 4);
        if (option.rate > 0 || !(refill || (connection->stream && streamHasOutput(connection->stream)))) continue;
        (connection->stream ? sendStream : sendUDP)(connection, room > 0 ? room : 0, now(CLOCK_MONOTONIC));
    }
    if (option.rate <= 0) return;
    double gap = 1e9 / option.rate;
    uint64_t due = (uint64_t)((double)(now(CLOCK_MONOTONIC) - start) / gap);
    for (; *sent < due; ++*sent) {
        Connection *connection = &connections[*sent % (uint64_t)option.connections];
        uint64_t time = start + (uint64_t)((double)*sent * gap);
        if (!(connection->stream ? sendStream : sendUDP)(connection, 1, time)) { count.blocked++; break; }
    }
}

static bool finished(const Connection *connections) {
    if (!option.once || asked < queryCount || againCount) return false;
    for (int i = 0; i < option.connections; i++)
        if (connections[i].outstanding) return false;
    return true;
}

// Waits until every outstanding query has a response or is lost.
static void drain(Connection *connections) {
    for (int i = 0; i < option.connections; i++) {
        while (connections[i].outstanding) {
            for (int j = i; j < option.connections; j++) receive(&connections[j]);
            dropLost(connections, now(CLOCK_MONOTONIC));
        }
    }
}

static void run(void) {
    static Thread before[threadsMax], after[threadsMax];
    Connection *connections = openConnections();
    uint64_t start = now(CLOCK_MONOTONIC), from = start + (uint64_t)(option.warmup * 1e9), scanned = start, sent = 0;
    uint64_t end = from + (uint64_t)(option.seconds * 1e9), begun = start, server = 0, own = 0, time;
    int threadsBefore = 0;
    while ((time = now(CLOCK_MONOTONIC)) < end && !stopping && !finished(connections)) {
        if (!measuring && time >= from) {
            measuring = true;
            memset(&count, 0, sizeof count);
            threadsBefore = threadTimes(option.pids, before);
            own = now(CLOCK_PROCESS_CPUTIME_ID);
            server = serverTime(option.pids);
            begun = now(CLOCK_MONOTONIC);
        }
        turn(connections, start, &sent);
        if (option.yields) sched_yield();
        if (time - scanned > 100000000) { scanned = time; dropLost(connections, time); }
    }
    if (option.drains) drain(connections);
    server = serverTime(option.pids) - server;
    own = now(CLOCK_PROCESS_CPUTIME_ID) - own;
    double seconds = (double)(now(CLOCK_MONOTONIC) - begun) / 1e9;
    int threadsAfter = threadTimes(option.pids, after);
    // A wrong answer was an answer too: its cost is in the server's time.
    uint64_t answered = count.ok + count.badRcode + count.badCount + count.badQuestion + count.badAddress;
    printf("{\"answered\":%llu,\"seconds\":%.4f,\"cpu_ns\":%llu,", (unsigned long long)answered, seconds,
           (unsigned long long)server);
    printThreads(before, threadsBefore, after, threadsAfter);
    printf("\"ok\":%llu,\"bad_rcode\":%llu,\"bad_count\":%llu,\"bad_question\":%llu,\"unknown\":%llu,\"lost\":%llu,",
           (unsigned long long)count.ok, (unsigned long long)count.badRcode, (unsigned long long)count.badCount,
           (unsigned long long)count.badQuestion, (unsigned long long)count.unknown, (unsigned long long)count.lost);
    printf("\"truncated\":%llu,\"answer_records\":%llu,\"octets\":%llu,\"blocked\":%llu,\"complete\":%s,",
           (unsigned long long)count.truncated, (unsigned long long)count.answers, (unsigned long long)count.octets,
           (unsigned long long)count.blocked, finished(connections) ? "true" : "false");
    printf("\"bad_address\":%llu,\"max_us\":%.1f,", (unsigned long long)count.badAddress, (double)latencyMax / 1000);
    printf("\"generator_cpu_ns\":%llu,\"p50_us\":%.1f,\"p99_us\":%.1f}\n", (unsigned long long)own, percentile(.5),
           percentile(.99));
}

int main(int argc, char **argv) {
    for (int flag; (flag = getopt(argc, argv, "s:p:q:c:w:r:d:W:P:e:f:n:tLHoTayDS")) != -1;) switch (flag) {
        case 's': option.host = optarg; break;
        case 'p': option.port = atoi(optarg); break;
        case 'q': option.queries = optarg; break;
        case 'c': option.connections = atoi(optarg); break;
        case 'w': option.window = atoi(optarg); break;
        case 'r': option.rate = atof(optarg); break;
        case 'd': option.seconds = atof(optarg); break;
        case 'W': option.warmup = atof(optarg); break;
        case 'P': option.pids = optarg; break;
        case 'e': option.edns = atoi(optarg); break;
        case 'f': option.first = (uint32_t)strtoul(optarg, NULL, 10); break;
        case 'n': option.networks = atoi(optarg); break;
        case 't': option.transport = overTCP; break;
        case 'L': option.transport = overTLS; break;
        case 'H': option.transport = overHTTPS; break;
        case 'y': option.yields = true; break;
        case 'D': option.drains = true; break;
        case 'S': option.dnssecOK = true; break;
        case 'o': option.once = true; option.warmup = 0; break;
        case 'T': option.truncationAllowed = true; break;
        case 'a': option.anyAnswer = true; break;
        default: return 2;
    }
    if (!option.queries || option.port < 1 || option.connections < 1 || optind != argc) {
        fprintf(stderr, "usage: dnsload -p PORT -q FILE [-s ADDRESS] [-P PID,...] [-d SECONDS] [-W WARMUP]\n"
                        "  [-e EDNS-SIZE] [-c SOCKETS] [-w OUTSTANDING] [-r RATE] [-f FIRST]\n"
                        "  [-n NETWORKS (spread the sockets over so many /24 from 127.1.0.0)]\n"
                        "  [-t (TCP) | -L (TLS) | -H (HTTPS)] [-o (each query once)] [-T (accept truncation)]\n"
                        "  [-a (accept any response)] [-y (yield the CPU to an upstream)]\n"
                        "  [-D (wait for outstanding queries at the end)] [-S (set the DO bit; needs -e)]\n");
        return 2;
    }
    signal(SIGTERM, stop);
    signal(SIGINT, stop);
    signal(SIGPIPE, SIG_IGN);
    readQueries();
    run();
    return 0;
}
