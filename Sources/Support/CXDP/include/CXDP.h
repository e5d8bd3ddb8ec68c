// AF_XDP through raw system calls. An XDP program on a network interface redirects DNS queries to sockets with
// shared-memory rings, bypassing the kernel's IP and UDP stack. Swift's Glibc module exports neither bpf(2) nor AF_XDP.
// The policy is in DNSServer/Transport/XDPInterface.swift and XDPSocket.swift.
#pragma once
#include <stdint.h>

/// Only a forward declaration, because Swift imports the definition from Glibc.
struct sockaddr_storage;

enum {
  /// The maximum number of frames in a batch.
  CXDP_BATCH = 64,
  /// The size of a response buffer in bytes.
  CXDP_SEND_SIZE = 2048 - 64,
  /// The largest packet handled here, including its IP header. Larger queries go through the kernel stack.
  CXDP_PACKET_MAX = 1500,
  /// The minimum interface MTU, so that responses of the usual size fit in one packet.
  CXDP_MTU_MIN = 1280,
};

/// An attached XDP program and its maps: the addresses and ports to redirect, and the socket for each queue. The
/// descriptors are closed however the process exits, and closing `link` detaches the program.
typedef struct {
  int addresses, sockets, link;
  /// Whether the program runs in the driver (native mode) rather than in the kernel's generic mode.
  int is_native;
  /// The number of receive queues of the interface.
  int queues;
} cxdp_program;

/// The call that failed, and its errno.
typedef struct {
  const char *call;
  int code;
} cxdp_failure;

/// Attaches the program to an interface. Nothing is redirected until `cxdp_set_redirect` and `cxdp_open` are called.
/// Returns 0, or sets `failure` and returns -1.
int cxdp_attach(cxdp_program *program, unsigned interface_index, cxdp_failure *failure);
void cxdp_detach(cxdp_program *program);
/// Starts or stops redirecting queries for an address (IPv4-mapped for IPv4) and port. Returns 0 or -errno.
int cxdp_set_redirect(const cxdp_program *program, const uint8_t address[16], uint16_t port, int is_wanted);

/// The socket of one receive queue; used by one thread at a time.
typedef struct cxdp_socket cxdp_socket;

/// Opens a socket and redirects the queue's frames to it. On error, sets `failure` and returns NULL.
cxdp_socket *cxdp_open(const cxdp_program *program, unsigned interface_index, unsigned queue, cxdp_failure *failure);
void cxdp_close(cxdp_socket *socket);
/// Returns whether the driver writes frames directly into the socket's memory, without a copy by the kernel.
int cxdp_is_zero_copy(const cxdp_socket *socket);
/// Returns the number of packets dropped since the socket was opened, because a ring was full or they were invalid.
uint64_t cxdp_lost(const cxdp_socket *socket);

/// Waits up to 200 ms for queries and receives up to CXDP_BATCH, limited by the number of free response frames. Returns
/// their number, or -errno. The error is permanent if the interface was removed.
int cxdp_receive(cxdp_socket *socket);
/// Returns the payload of a receive slot, which is followed by 64 bytes of readable slack.
const uint8_t *cxdp_received(const cxdp_socket *socket, int slot, int *length);
/// Gets a query's source and destination. With `is_mapped`, IPv4 addresses are IPv4-mapped, as on an IPv6 socket.
void cxdp_get_addresses(const cxdp_socket *socket, int slot, int is_mapped, struct sockaddr_storage *client,
               struct sockaddr_storage *server);

uint8_t *cxdp_send_bytes(const cxdp_socket *socket, int slot);
/// Stages send slot `slot` as the response to receive slot `from`, writing all headers and checksums.
void cxdp_stage(cxdp_socket *socket, int slot, int from, int length);
/// Sends the first `count` staged slots. Frames that the interface cannot take now are sent with the next batch.
void cxdp_flush(cxdp_socket *socket, int count);
