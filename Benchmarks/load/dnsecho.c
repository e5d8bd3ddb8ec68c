// dnsecho: measures the kernel's share of a response's cost. It returns each query with the QR bit set and padded to
// the size of a real response, without any lookup. One thread, one socket, batches of 64.
//
//   dnsecho BYTES       binds a port of 127.0.0.1 that the kernel chooses and prints it
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum { batchSize = 64, messageSize = 4096, headerSize = 12, receiveBuffer = 4 << 20 };

static uint8_t bytes[batchSize][messageSize];
static struct sockaddr_in senders[batchSize];
static struct iovec parts[batchSize];
static struct mmsghdr messages[batchSize];

static void fail(const char *what) {
    fprintf(stderr, "dnsecho: %s: %s\n", what, strerror(errno));
    exit(2);
}

static int openSocket(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int size = receiveBuffer, descriptor = socket(AF_INET, SOCK_DGRAM, 0);
    if (descriptor < 0) fail("socket");
    // The default buffer would drop queries during a burst.
    if (setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &size, sizeof size)) fail("SO_RCVBUF");
    if (bind(descriptor, (struct sockaddr *)&address, sizeof address)) fail("bind");
    if (getsockname(descriptor, (struct sockaddr *)&address, &length)) fail("getsockname");
    printf("%d\n", ntohs(address.sin_port));
    fflush(stdout);
    return descriptor;
}

// Waits for a query, also reads those that are already queued, and returns their number.
static int receive(int descriptor) {
    for (int i = 0; i < batchSize; i++) {
        parts[i] = (struct iovec){bytes[i], messageSize};
        messages[i].msg_hdr = (struct msghdr){
            .msg_name = &senders[i], .msg_namelen = sizeof senders[i], .msg_iov = &parts[i], .msg_iovlen = 1};
    }
    int count = recvmmsg(descriptor, messages, batchSize, MSG_WAITFORONE, NULL);
    if (count < 0 && errno != EINTR) fail("recvmmsg");
    return count;
}

static void answer(int descriptor, int count, size_t length) {
    for (int i = 0; i < count; i++) {
        if (messages[i].msg_len >= headerSize) bytes[i][2] |= 0x80;
        parts[i].iov_len = messages[i].msg_len > length ? messages[i].msg_len : length;
    }
    for (int done = 0; done < count;) {
        int sent = sendmmsg(descriptor, messages + done, (unsigned)(count - done), 0);
        // Skip a response that the kernel rejects.
        done += sent > 0 ? sent : 1;
    }
}

int main(int argc, char **argv) {
    long length = argc == 2 ? strtol(argv[1], NULL, 10) : 0;
    if (length < headerSize || length > messageSize) {
        fprintf(stderr, "usage: dnsecho BYTES   (the size of each response, %d to %d)\n", headerSize, messageSize);
        return 2;
    }
    int descriptor = openSocket();
    for (;;) answer(descriptor, receive(descriptor), (size_t)length);
}
