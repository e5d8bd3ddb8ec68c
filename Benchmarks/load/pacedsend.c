// pacedsend: sends prepared chunks over one TCP connection at a fixed rate. It uses little CPU time, because it shares
// a CPU with the tool that measures latency. Exits on SIGTERM, or fails when the chunks run out.
//
//   pacedsend -p PORT -q FILE -r CHUNKS-PER-SECOND
//
// Each chunk in FILE has a 32-bit big-endian length prefix. Prints the number of chunks sent and the elapsed seconds on
// standard error, and everything that it received on standard output.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { receivedMax = 64 << 20, silence = 200 };     // bytes; milliseconds to wait for a last response

static uint8_t *received;
static size_t receivedLength;
static volatile sig_atomic_t stopping;

static void stop(int signal) { (void)signal; stopping = 1; }

static void fail(const char *what) {
    fprintf(stderr, "pacedsend: %s: %s\n", what, strerror(errno));
    exit(2);
}

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static void sleepUntil(double moment) {
    struct timespec time = {.tv_sec = (time_t)moment, .tv_nsec = (long)((moment - (double)(time_t)moment) * 1e9)};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL);
}

static void receive(int fd) {
    if (receivedLength == receivedMax) { errno = ENOBUFS; fail("too much response data"); }
    ssize_t length = recv(fd, received + receivedLength, receivedMax - receivedLength, MSG_DONTWAIT);
    if (length == 0) { errno = ECONNRESET; fail("the server closed the connection"); }
    if (length > 0) receivedLength += (size_t)length;
    else if (errno != EAGAIN && errno != EINTR) fail("recv");
}

static uint8_t *readFile(const char *path, size_t *length) {
    FILE *file = fopen(path, "r");
    if (!file || fseek(file, 0, SEEK_END)) fail(path);
    *length = (size_t)ftell(file);
    uint8_t *bytes = malloc(*length);
    rewind(file);
    if (!bytes || fread(bytes, 1, *length, file) != *length) fail(path);
    fclose(file);
    return bytes;
}

int main(int argc, char **argv) {
    const char *path = NULL;
    int port = 0, one = 1;
    double rate = 0;
    for (int flag; (flag = getopt(argc, argv, "p:q:r:")) != -1;) switch (flag) {
        case 'p': port = atoi(optarg); break;
        case 'q': path = optarg; break;
        case 'r': rate = atof(optarg); break;
        default: return 2;
    }
    if (!path || port < 1 || rate <= 0 || optind != argc) {
        fprintf(stderr, "usage: pacedsend -p PORT -q FILE -r CHUNKS-PER-SECOND\n");
        return 2;
    }
    size_t length, at = 0;
    uint8_t *chunks = readFile(path, &length);
    if (!(received = malloc(receivedMax))) fail("memory");
    struct sigaction action = {.sa_handler = stop};     // without SA_RESTART: ends a sleep
    sigaction(SIGTERM, &action, NULL);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port),
                                  .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof address)) fail("connect");
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    double start = now();
    uint64_t sent = 0;
    while (!stopping) {
        if (at + 4 > length) { errno = ENODATA; fail("the file has no more chunks"); }
        uint32_t size = (uint32_t)chunks[at] << 24 | (uint32_t)chunks[at + 1] << 16 | (uint32_t)chunks[at + 2] << 8
            | chunks[at + 3];
        at += 4;
        for (size_t done = 0; done < size;) {
            ssize_t some = send(fd, chunks + at + done, size - done, MSG_NOSIGNAL);
            if (some < 0 && errno != EINTR) fail("send");
            if (some > 0) done += (size_t)some;
        }
        at += size;
        sleepUntil(start + (double)++sent / rate);
        receive(fd);
    }
    double seconds = now() - start;
    for (struct pollfd waiting = {.fd = fd, .events = POLLIN}; poll(&waiting, 1, silence) != 0;) receive(fd);
    fprintf(stderr, "%llu %.6f\n", (unsigned long long)sent, seconds);
    return fwrite(received, 1, receivedLength, stdout) == receivedLength ? 0 : 2;
}
