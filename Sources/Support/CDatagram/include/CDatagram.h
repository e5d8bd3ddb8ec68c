// Batched datagram I/O (recvmmsg, sendmmsg) and packet information, which Swift's Glibc module does not export because
// they need _GNU_SOURCE. This header must not define that macro: Glibc imports the same system headers without it, and
// the two would conflict. The policy is in DNSServer/Transport/Syscalls.swift.
#pragma once
// For malloc_trim, which Glibc does not export either.
#include <malloc.h>
#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>

/// One worker's buffers; owned by the caller of cdatagram_create and freed by cdatagram_destroy.
typedef struct cdatagram_batch cdatagram_batch;

/// Allocates `count` receive slots and `count` send slots. A receive buffer has `receive_size` bytes followed by 64
/// bytes of readable slack, and a send buffer has `send_size` bytes. Returns NULL if memory runs out.
cdatagram_batch *cdatagram_create(int fd, int count, int receive_size, int send_size);
void cdatagram_destroy(cdatagram_batch *batch);

/// Blocks until a datagram arrives and receives up to `count`. Returns their number, or -errno.
int cdatagram_receive(cdatagram_batch *batch);
uint8_t *cdatagram_received_bytes(cdatagram_batch *batch, int slot);
/// Returns the number of bytes received. Sets `truncated` if the datagram was longer than the buffer.
int cdatagram_received_length(cdatagram_batch *batch, int slot, int *truncated);
/// The datagram's sender, and the local address it was sent to (AF_UNSPEC if the socket does not report one).
const struct sockaddr_storage *cdatagram_peer(cdatagram_batch *batch, int slot, socklen_t *length);
void cdatagram_local(cdatagram_batch *batch, int slot, struct sockaddr_storage *local, unsigned *interface_index);

uint8_t *cdatagram_send_bytes(cdatagram_batch *batch, int slot);
/// Stages send slot `slot` as the response to receive slot `from`, with source and destination swapped.
void cdatagram_stage(cdatagram_batch *batch, int slot, int from, int length);
/// The result of a flush: the responses that the kernel rejected and that were dropped (`refused`), the responses that
/// were coalesced (`joined`), and the coalesced messages that had to be split up again (`parted`).
typedef struct { int refused, joined, parted; } cdatagram_sent;
/// Sends the first `count` staged slots.
cdatagram_sent cdatagram_flush(cdatagram_batch *batch, int count);

/// Enables IP_PKTINFO or IPV6_RECVPKTINFO. Returns 0 or -errno.
int cdatagram_want_local_address(int fd, int family);
/// Sends one datagram, from `local` unless its family is AF_UNSPEC. Returns 0 or -errno.
int cdatagram_send_one(int fd, const void *bytes, int length, const struct sockaddr_storage *peer, socklen_t peer_length,
                       const struct sockaddr_storage *local, unsigned interface_index);

/// A datagram for cdatagram_send_many. The fields have the same meaning as the parameters of cdatagram_send_one.
typedef struct {
  int fd;
  size_t offset, length;
  struct sockaddr_storage peer;
  socklen_t peer_length;
  struct sockaddr_storage local;
  unsigned interface_index;
} cdatagram_outgoing;
#define CDATAGRAM_MAX_OUTGOING 64
/// Sends up to CDATAGRAM_MAX_OUTGOING datagrams, whose payloads are ranges of `bytes`, with one system call for each
/// socket. Those that the kernel rejects are dropped.
void cdatagram_send_many(const cdatagram_outgoing *datagrams, int count, const uint8_t *bytes);

/// The maximum number of tokens that one call of cdatagram_poller_wait returns.
#define CDATAGRAM_MAX_EVENTS 256
/// Creates an epoll instance, and an eventfd for cdatagram_poller_wake that it reports as `wake_token`. Returns the
/// epoll descriptor or -errno. The caller closes both descriptors.
int cdatagram_poller_create(uint32_t wake_token, int *wake_fd);
/// Registers a socket, which is reported as `token` for as long as it is readable. Returns 0 or -errno.
int cdatagram_poller_add(int poller, int fd, uint32_t token);
void cdatagram_poller_remove(int poller, int fd);
/// Makes the current or next cdatagram_poller_wait return. Any thread may call it.
void cdatagram_poller_wake(int wake_fd);
/// Waits, without a limit if `timeout_ms` is -1, and stores up to `capacity` tokens. Returns their number or -errno.
int cdatagram_poller_wait(int poller, uint32_t *tokens, int capacity, int timeout_ms);

/// Sets the calling thread's name, as shown in /proc. The limit is 15 bytes.
void cdatagram_name_thread(const char *name);
/// Requests short time slices for the calling thread, so that it preempts long-running threads soon after waking. Has
/// no effect before Linux 6.12.
void cdatagram_request_short_slices(void);
/// Raises the calling thread's priority to nice -20, or restores it to 0. Returns 0 or -errno. Fails if RLIMIT_NICE
/// forbids it or the thread was started with a custom nice value.
int cdatagram_set_high_priority(int is_high);
/// Returns the calling thread's CPU time in nanoseconds.
int64_t cdatagram_thread_time(void);
/// Whether the program is built with AddressSanitizer.
int cdatagram_has_address_sanitizer(void);
static inline void cdatagram_prefetch(const void *address) { __builtin_prefetch(address, 0, 3); }
