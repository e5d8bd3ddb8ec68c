// Invariants:
// - A socket's UMEM has FRAMES frames of FRAME bytes. The first RING frames hold queries and the rest hold responses.
//   Each ring has RING entries, so it always has room for every frame that can be in it.
// - A query frame is in the fill ring, the receive ring or `taken`. `taken` is the batch being processed, which the
//   next cxdp_receive returns to the kernel.
// - A response frame is in `idle`, the send ring or the completion ring. The last `received` entries of `idle` are the
//   batch's send slots, so cxdp_receive never takes more queries than there are idle frames.
// - `parse_frame` checks every length field in a frame against the number of bytes received before the field is used.
#define _GNU_SOURCE
#include "CXDP.h"
#include <errno.h>
#include <linux/bpf.h>
#include <linux/ethtool.h>
#include <linux/if_link.h>
#include <linux/if_xdp.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
  FRAME = 2048,
  RING = 1024,
  FRAMES = 2 * RING,
  /// The space reserved for headers before a response's payload.
  HEAD = FRAME - CXDP_SEND_SIZE,
  SLACK = 64,
  ETHERNET = 14,
  IPV4 = 20,
  IPV6 = 40,
  UDP = 8,
  /// The capacity of the XDP program's address map.
  ADDRESSES_MAX = 4096,
  QUEUES_MAX = 1024,
  /// The maximum number of system calls to send one batch. The kernel sends up to 32 frames per call.
  KICKS_MAX = 8,
};

// MARK: XDP program

/// The key of the address map. IPv4 addresses are IPv4-mapped, and the port is in network byte order.
struct address_key {
  uint8_t address[16];
  uint16_t port, zero;
};

/// Calls bpf(2) with the given fields set and all others zeroed, which a union initializer does not guarantee.
#define BPF(command, ...) ({                        \
    union bpf_attr a;                               \
    memset(&a, 0, sizeof a);                        \
    __VA_ARGS__;                                    \
    (int)syscall(SYS_bpf, (command), &a, sizeof a); \
  })

static int make_map(enum bpf_map_type type, unsigned key, unsigned value, unsigned count) {
  return BPF(BPF_MAP_CREATE, a.map_type = type, a.key_size = key, a.value_size = value, a.max_entries = count);
}

static int set_entry(int map, const void *key, const void *value) {
  return BPF(BPF_MAP_UPDATE_ELEM, a.map_fd = (unsigned)map, a.key = (uintptr_t)key, a.value = (uintptr_t)value);
}

#define OP(c, d, s, o, i) ((struct bpf_insn){.code = (c), .dst_reg = (d), .src_reg = (s), .off = (o), .imm = (int)(i)})
#define LOAD(size, d, s, o) OP(BPF_LDX | BPF_MEM | (size), d, s, o, 0)
#define STORE(size, d, o, s) OP(BPF_STX | BPF_MEM | (size), d, s, o, 0)
#define STORE_VALUE(size, d, o, i) OP(BPF_ST | BPF_MEM | (size), d, 0, o, i)
#define COPY(d, s) OP(BPF_ALU64 | BPF_MOV | BPF_X, d, s, 0, 0)
#define SET(d, i) OP(BPF_ALU64 | BPF_MOV | BPF_K, d, 0, 0, i)
#define ADD(d, i) OP(BPF_ALU64 | BPF_ADD | BPF_K, d, 0, 0, i)
#define CALL(f) OP(BPF_JMP | BPF_CALL, 0, 0, 0, f)
#define MAP(d, fd) OP(BPF_LD | BPF_DW | BPF_IMM, d, BPF_PSEUDO_MAP_FD, 0, fd), OP(0, 0, 0, 0, 0)
// Jump labels, which load_program resolves to offsets.
enum { PASS = 1000, V4, LOOKUP };
#define IF(op, d, i, label) OP(BPF_JMP | BPF_K | (op), d, 0, label, i)
#define IF_REGISTER(op, d, s, label) OP(BPF_JMP | BPF_X | (op), d, s, label, 0)
#define GO(label) OP(BPF_JMP | BPF_JA, 0, 0, label, 0)
#define LABEL(label) OP(0xFF, 0, 0, label, 0)

/// Loads the XDP program. It redirects UDP packets for a registered address and port to the socket of their receive
/// queue, unless they have IPv4 options, are fragments, or have IPv6 extension headers. All other packets, and those on
/// a queue without a socket, pass to the kernel.
///
/// The macros above assemble eBPF instructions: `d` and `s` are the destination and source registers, `o` is an offset
/// and `i` an immediate. Registers 2 and 3 hold the packet's start and end, 6 the context and 10 the stack pointer.
static int load_program(int addresses, int sockets) {
  struct bpf_insn source[] = {
      COPY(6, 1),
      LOAD(BPF_W, 2, 1, offsetof(struct xdp_md, data)),
      LOAD(BPF_W, 3, 1, offsetof(struct xdp_md, data_end)),
      COPY(4, 2), ADD(4, ETHERNET + IPV4 + UDP), IF_REGISTER(BPF_JGT, 4, 3, PASS),
      COPY(4, 2), ADD(4, ETHERNET + CXDP_PACKET_MAX), IF_REGISTER(BPF_JLT, 4, 3, PASS),
      LOAD(BPF_B, 4, 2, 0), IF(BPF_JSET, 4, 1, PASS),  // multicast or broadcast
      LOAD(BPF_H, 4, 2, 12), IF(BPF_JEQ, 4, htons(0x0800), V4), IF(BPF_JNE, 4, htons(0x86DD), PASS),

      COPY(4, 2), ADD(4, ETHERNET + IPV6 + UDP), IF_REGISTER(BPF_JGT, 4, 3, PASS),
      LOAD(BPF_B, 4, 2, ETHERNET + 6), IF(BPF_JNE, 4, IPPROTO_UDP, PASS),
      LOAD(BPF_DW, 4, 2, ETHERNET + 24), STORE(BPF_DW, 10, -24, 4),
      LOAD(BPF_DW, 4, 2, ETHERNET + 32), STORE(BPF_DW, 10, -16, 4),
      LOAD(BPF_H, 4, 2, ETHERNET + IPV6 + 2), GO(LOOKUP),

      LABEL(V4),
      LOAD(BPF_B, 4, 2, ETHERNET), IF(BPF_JNE, 4, 0x45, PASS),              // options
      LOAD(BPF_H, 4, 2, ETHERNET + 6), IF(BPF_JSET, 4, htons(0x3FFF), PASS),  // a fragment
      LOAD(BPF_B, 4, 2, ETHERNET + 9), IF(BPF_JNE, 4, IPPROTO_UDP, PASS),
      STORE_VALUE(BPF_DW, 10, -24, 0), STORE_VALUE(BPF_W, 10, -16, htonl(0xFFFF)),
      LOAD(BPF_W, 4, 2, ETHERNET + 16), STORE(BPF_W, 10, -12, 4),
      LOAD(BPF_H, 4, 2, ETHERNET + IPV4 + 2),

      LABEL(LOOKUP),
      STORE(BPF_W, 10, -8, 4),
      MAP(1, addresses), COPY(2, 10), ADD(2, -24), CALL(BPF_FUNC_map_lookup_elem), IF(BPF_JEQ, 0, 0, PASS),
      MAP(1, sockets), LOAD(BPF_W, 2, 6, offsetof(struct xdp_md, rx_queue_index)), SET(3, XDP_PASS),
      CALL(BPF_FUNC_redirect_map), OP(BPF_JMP | BPF_EXIT, 0, 0, 0, 0),

      LABEL(PASS),
      SET(0, XDP_PASS), OP(BPF_JMP | BPF_EXIT, 0, 0, 0, 0),
  };
  struct bpf_insn program[sizeof source / sizeof *source];
  int count = 0, labels[3] = {0};
  for (size_t i = 0; i < sizeof source / sizeof *source; i++) {
    if (source[i].code == 0xFF) labels[source[i].off - PASS] = count;
    else program[count++] = source[i];
  }
  for (int i = 0; i < count; i++)
    if (program[i].off >= PASS) program[i].off = (short)(labels[program[i].off - PASS] - i - 1);
  return BPF(BPF_PROG_LOAD, a.prog_type = BPF_PROG_TYPE_XDP, a.insn_cnt = (unsigned)count,
             a.insns = (uintptr_t)program, a.license = (uintptr_t) "Apache-2.0", memcpy(a.prog_name, "regdns", 7));
}

static int failed(cxdp_failure *failure, const char *call) {
  *failure = (cxdp_failure){call, errno};
  return -1;
}

/// Gets the interface's MTU and number of receive queues, assuming one queue if the driver does not report it. Returns
/// false and sets errno on failure.
static bool query_interface(unsigned interface_index, int *mtu, int *queues) {
  struct ifreq r = {0};
  int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  bool exists = if_indextoname(interface_index, r.ifr_name) && !ioctl(fd, SIOCGIFMTU, &r);
  *mtu = r.ifr_mtu;
  struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
  r.ifr_data = (char *)&channels;
  *queues = !exists || ioctl(fd, SIOCETHTOOL, &r) ? 1 : (int)(channels.rx_count + channels.combined_count);
  close(fd);
  return exists;
}

static int link_program(int program, unsigned interface_index, unsigned mode) {
  return BPF(BPF_LINK_CREATE, a.link_create.prog_fd = (unsigned)program, a.link_create.attach_type = BPF_XDP,
             a.link_create.target_ifindex = interface_index, a.link_create.flags = mode);
}

int cxdp_attach(cxdp_program *p, unsigned interface_index, cxdp_failure *failure) {
  *p = (cxdp_program){-1, -1, -1, 1, 1};
  int program = -1, mtu;
  if (!query_interface(interface_index, &mtu, &p->queues)) {
    failed(failure, "SIOCGIFMTU");
  } else if (mtu < CXDP_MTU_MIN) {
    *failure = (cxdp_failure){"its MTU is below 1280 bytes", EMSGSIZE};
  } else if ((p->addresses = make_map(BPF_MAP_TYPE_HASH, sizeof(struct address_key), 1, ADDRESSES_MAX)) < 0 ||
             (p->sockets = make_map(BPF_MAP_TYPE_XSKMAP, 4, 4, QUEUES_MAX)) < 0) {
    failed(failure, "bpf(BPF_MAP_CREATE)");
  } else if ((program = load_program(p->addresses, p->sockets)) < 0) {
    failed(failure, "bpf(BPF_PROG_LOAD)");
  } else {
    p->link = link_program(program, interface_index, XDP_FLAGS_DRV_MODE);
    if (p->link < 0 && errno != EBUSY && errno != EPERM)
      p->is_native = 0, p->link = link_program(program, interface_index, XDP_FLAGS_SKB_MODE);
    if (p->link < 0) failed(failure, "bpf(BPF_LINK_CREATE)");
  }
  // The link holds the program.
  if (program >= 0) close(program);
  if (p->link >= 0) return 0;
  cxdp_detach(p);
  return -1;
}

void cxdp_detach(cxdp_program *p) {
  if (p->link >= 0) close(p->link);
  if (p->sockets >= 0) close(p->sockets);
  if (p->addresses >= 0) close(p->addresses);
  *p = (cxdp_program){-1, -1, -1, 0, 0};
}

int cxdp_set_redirect(const cxdp_program *p, const uint8_t address[16], uint16_t port, int is_wanted) {
  struct address_key key = {.port = htons(port)};
  memcpy(key.address, address, sizeof key.address);
  uint8_t value = 1;
  int done = is_wanted ? set_entry(p->addresses, &key, &value)
                       : BPF(BPF_MAP_DELETE_ELEM, a.map_fd = (unsigned)p->addresses, a.key = (uintptr_t)&key);
  return done ? -errno : 0;
}

// MARK: Socket

/// A ring shared with the kernel. `producer` and `consumer` are free-running counters.
struct ring {
  uint32_t *producer, *consumer, *flags;
  void *entries;
  void *memory;
  size_t size;
};

/// A query and the frame that contains it.
struct query {
  const uint8_t *frame, *data;
  int length;
  bool is_ipv6;
};

struct cxdp_socket {
  int fd, broken;
  unsigned interface_index;
  uint8_t *memory;
  struct ring fill, completion, receive, send;
  uint64_t idle[RING], taken[CXDP_BATCH];
  int idle_count, taken_count, received;
  struct query queries[CXDP_BATCH];
  struct xdp_desc staged[CXDP_BATCH];
  uint64_t invalid;
};

static uint32_t load_acquire(const uint32_t *count) { return __atomic_load_n(count, __ATOMIC_ACQUIRE); }
static void publish(uint32_t *count, uint32_t value) { __atomic_store_n(count, value, __ATOMIC_RELEASE); }

static bool open_ring(int fd, int option, const struct xdp_ring_offset *at, size_t entry_size, off_t page,
                      struct ring *r) {
  int count = RING;
  if (setsockopt(fd, SOL_XDP, option, &count, sizeof count)) return false;
  // The offsets can be queried before the rings are created, so `at` is already valid.
  size_t size = at->desc + RING * entry_size;
  uint8_t *m = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, fd, page);
  if (m == MAP_FAILED) return false;
  *r = (struct ring){(uint32_t *)(m + at->producer), (uint32_t *)(m + at->consumer), (uint32_t *)(m + at->flags),
                     m + at->desc, m, size};
  return true;
}

/// Sets up the socket. Returns the name of the call that failed, or NULL on success.
static const char *set_up(cxdp_socket *s, const cxdp_program *program, unsigned interface_index, unsigned queue) {
  s->memory = mmap(NULL, (size_t)FRAMES * FRAME, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (s->memory == MAP_FAILED) return s->memory = NULL, "mmap";
  if ((s->fd = socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0)) < 0) return "socket(AF_XDP)";
  struct xdp_umem_reg memory = {.addr = (uintptr_t)s->memory, .len = (uint64_t)FRAMES * FRAME, .chunk_size = FRAME};
  if (setsockopt(s->fd, SOL_XDP, XDP_UMEM_REG, &memory, sizeof memory)) return "setsockopt(XDP_UMEM_REG)";
  struct xdp_mmap_offsets at;
  socklen_t length = sizeof at;
  if (getsockopt(s->fd, SOL_XDP, XDP_MMAP_OFFSETS, &at, &length)) return "getsockopt(XDP_MMAP_OFFSETS)";
  if (!open_ring(s->fd, XDP_UMEM_FILL_RING, &at.fr, 8, (off_t)XDP_UMEM_PGOFF_FILL_RING, &s->fill) ||
      !open_ring(s->fd, XDP_UMEM_COMPLETION_RING, &at.cr, 8, (off_t)XDP_UMEM_PGOFF_COMPLETION_RING, &s->completion) ||
      !open_ring(s->fd, XDP_RX_RING, &at.rx, sizeof(struct xdp_desc), XDP_PGOFF_RX_RING, &s->receive) ||
      !open_ring(s->fd, XDP_TX_RING, &at.tx, sizeof(struct xdp_desc), XDP_PGOFF_TX_RING, &s->send))
    return "mmap(AF_XDP rings)";
  for (uint64_t i = 0; i < RING; i++) ((uint64_t *)s->fill.entries)[i] = i * FRAME, s->idle[i] = (RING + i) * FRAME;
  s->idle_count = RING;
  publish(s->fill.producer, RING);
  // The kernel falls back to copy mode automatically, except in generic XDP mode, where it must be requested.
  struct sockaddr_xdp address = {.sxdp_family = AF_XDP, .sxdp_ifindex = interface_index, .sxdp_queue_id = queue,
                               .sxdp_flags = (uint16_t)(XDP_USE_NEED_WAKEUP | (program->is_native ? 0 : XDP_COPY))};
  if (bind(s->fd, (struct sockaddr *)&address, sizeof address)) return "bind(AF_XDP)";
  return set_entry(program->sockets, &queue, &s->fd) ? "bpf(BPF_MAP_UPDATE_ELEM)" : NULL;
}

cxdp_socket *cxdp_open(const cxdp_program *program, unsigned interface_index, unsigned queue, cxdp_failure *failure) {
  cxdp_socket *s = calloc(1, sizeof *s);
  if (!s) return failed(failure, "calloc"), NULL;
  s->fd = -1, s->interface_index = interface_index;
  const char *call = set_up(s, program, interface_index, queue);
  if (!call) return s;
  failed(failure, call);
  cxdp_close(s);
  return NULL;
}

void cxdp_close(cxdp_socket *s) {
  struct ring *rings[] = {&s->fill, &s->completion, &s->receive, &s->send};
  for (int i = 0; i < 4; i++)
    if (rings[i]->memory) munmap(rings[i]->memory, rings[i]->size);
  if (s->fd >= 0) close(s->fd);
  if (s->memory) munmap(s->memory, (size_t)FRAMES * FRAME);
  free(s);
}

int cxdp_is_zero_copy(const cxdp_socket *s) {
  struct xdp_options options = {0};
  socklen_t length = sizeof options;
  return !getsockopt(s->fd, SOL_XDP, XDP_OPTIONS, &options, &length) && options.flags & XDP_OPTIONS_ZEROCOPY;
}

uint64_t cxdp_lost(const cxdp_socket *s) {
  struct xdp_statistics counts = {0};
  socklen_t length = sizeof counts;
  getsockopt(s->fd, SOL_XDP, XDP_STATISTICS, &counts, &length);
  return counts.rx_dropped + counts.rx_ring_full + __atomic_load_n(&s->invalid, __ATOMIC_RELAXED);
}

// MARK: Packets

static unsigned read16(const uint8_t *p) { return (unsigned)p[0] << 8 | p[1]; }
static void write16(uint8_t *p, unsigned value) { p[0] = (uint8_t)(value >> 8), p[1] = (uint8_t)value; }

/// Adds bytes to a running Internet checksum (RFC 1071), which is independent of byte order.
static uint64_t checksum_add(uint64_t sum, const uint8_t *p, int length) {
  uint32_t word;
  for (; length >= 4; p += 4, length -= 4) memcpy(&word, p, 4), sum += word;
  word = 0;
  memcpy(&word, p, (size_t)length);
  return sum + word;
}

static uint16_t checksum_fold(uint64_t sum) {
  while (sum >> 16) sum = (sum & 0xFFFF) + (sum >> 16);
  return (uint16_t)sum;
}

/// Returns the checksum sum of the pseudo header: the addresses, protocol and datagram length.
static uint64_t pseudo_header_sum(const uint8_t *ip, bool is_ipv6, int length) {
  uint64_t sum = (uint64_t)htons(IPPROTO_UDP) + htons((uint16_t)length);
  return is_ipv6 ? checksum_add(sum, ip + 8, 32) : checksum_add(sum, ip + 12, 8);
}

/// Returns whether the source address is valid for an external packet. The kernel drops the other ones too.
static bool has_valid_source(const uint8_t *ip, bool is_ipv6) {
  if (!is_ipv6) return ip[12] != 0 && ip[12] != 127 && ip[12] < 224;
  struct in6_addr a;
  memcpy(&a, ip + 8, sizeof a);
  return !IN6_IS_ADDR_MULTICAST(&a) && !IN6_IS_ADDR_UNSPECIFIED(&a) && !IN6_IS_ADDR_LOOPBACK(&a) &&
         !IN6_IS_ADDR_V4MAPPED(&a);
}

/// Validates a frame and locates its query. Returns false if the kernel would have dropped the packet too.
///
/// Checksums must be verified here, because the network card reports its result only to the kernel stack. Packets that
/// originate on this host carry only the pseudo-header sum, which is also accepted.
static bool parse_frame(const uint8_t *frame, int frame_length, struct query *q) {
  const uint8_t *ip = frame + ETHERNET;
  if (frame_length < ETHERNET + IPV4 + UDP) return false;
  bool is_ipv6 = read16(frame + 12) == 0x86DD;
  int header = is_ipv6 ? IPV6 : IPV4;
  int room = frame_length - ETHERNET - header;
  if (room < UDP || (is_ipv6 ? ip[0] >> 4 != 6 : ip[0] != 0x45)) return false;
  int ip_payload = is_ipv6 ? (int)read16(ip + 4) : (int)read16(ip + 2) - IPV4;
  const uint8_t *udp = ip + header;
  int length = (int)read16(udp + 4);
  if (length < UDP || length > ip_payload || ip_payload > room || !has_valid_source(ip, is_ipv6) || !read16(udp))
    return false;
  if (!is_ipv6 && checksum_fold(checksum_add(0, ip, IPV4)) != 0xFFFF) return false;
  uint16_t check;
  memcpy(&check, udp + 6, 2);
  uint64_t sum = pseudo_header_sum(ip, is_ipv6, length);
  if (check ? checksum_fold(checksum_add(sum, udp, length)) != 0xFFFF && check != checksum_fold(sum) : is_ipv6)
    return false;
  *q = (struct query){frame, udp + UDP, length - UDP, is_ipv6};
  return true;
}

void cxdp_get_addresses(const cxdp_socket *s, int slot, int is_mapped, struct sockaddr_storage *client,
               struct sockaddr_storage *server) {
  const struct query *q = &s->queries[slot];
  const uint8_t *ip = q->frame + ETHERNET, *udp = q->data - UDP;
  struct sockaddr_storage *endpoints[] = {client, server};
  for (int i = 0; i < 2; i++) {
    memset(endpoints[i], 0, sizeof *endpoints[i]);
    if (q->is_ipv6 || is_mapped) {
      struct sockaddr_in6 *a = (struct sockaddr_in6 *)endpoints[i];
      a->sin6_family = AF_INET6;
      memcpy(&a->sin6_port, udp + 2 * i, 2);
      if (q->is_ipv6) memcpy(&a->sin6_addr, ip + 8 + 16 * i, 16);
      else memset(&a->sin6_addr.s6_addr[10], 0xFF, 2), memcpy(&a->sin6_addr.s6_addr[12], ip + 12 + 4 * i, 4);
      if (IN6_IS_ADDR_LINKLOCAL(&a->sin6_addr)) a->sin6_scope_id = s->interface_index;
    } else {
      struct sockaddr_in *a = (struct sockaddr_in *)endpoints[i];
      a->sin_family = AF_INET;
      memcpy(&a->sin_port, udp + 2 * i, 2), memcpy(&a->sin_addr, ip + 12 + 4 * i, 4);
    }
  }
}

// MARK: Batches

/// Returns the previous batch's frames to the kernel, and reclaims the frames of responses that have been sent.
static void recycle_frames(cxdp_socket *s) {
  uint32_t at = *s->fill.producer;
  for (int i = 0; i < s->taken_count; i++) ((uint64_t *)s->fill.entries)[at++ % RING] = s->taken[i];
  publish(s->fill.producer, at);
  s->taken_count = 0;
  if (load_acquire(s->fill.flags) & XDP_RING_NEED_WAKEUP) recvfrom(s->fd, NULL, 0, MSG_DONTWAIT, NULL, NULL);
  uint32_t end = load_acquire(s->completion.producer);
  for (at = *s->completion.consumer; at != end && s->idle_count < RING; at++)
    s->idle[s->idle_count++] = ((uint64_t *)s->completion.entries)[at % RING] / FRAME * FRAME;
  publish(s->completion.consumer, at);
}

int cxdp_receive(cxdp_socket *s) {
  if (s->broken) return -s->broken;
  s->received = 0;
  recycle_frames(s);
  uint32_t at = *s->receive.consumer, end = load_acquire(s->receive.producer);
  if (at == end || !s->idle_count) {
    // Wait for queries or, if no response frame is free, briefly for sends to complete.
    struct pollfd wait = {.fd = s->fd, .events = at == end ? POLLIN : 0};
    int ready = poll(&wait, 1, at == end ? 200 : 1);
    if (ready < 0) return -errno;
    // When the interface is removed, the kernel reports the error only once and does not wake poll.
    socklen_t length = sizeof s->broken;
    if ((!ready || wait.revents != POLLIN) && getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &s->broken, &length))
      s->broken = errno;
    if (s->broken) return -s->broken;
    recycle_frames(s);
    end = load_acquire(s->receive.producer);
  }
  for (; at != end && s->taken_count < CXDP_BATCH && s->received < s->idle_count; at++) {
    struct xdp_desc d = ((struct xdp_desc *)s->receive.entries)[at % RING];
    s->taken[s->taken_count++] = d.addr / FRAME * FRAME;
    bool fits = d.addr < (uint64_t)RING * FRAME && d.addr % FRAME + d.len + SLACK <= FRAME;
    if (fits && parse_frame(s->memory + d.addr, (int)d.len, &s->queries[s->received])) s->received++;
    else __atomic_store_n(&s->invalid, s->invalid + 1, __ATOMIC_RELAXED);
  }
  publish(s->receive.consumer, at);
  return s->received;
}

const uint8_t *cxdp_received(const cxdp_socket *s, int slot, int *length) {
  *length = s->queries[slot].length;
  return s->queries[slot].data;
}

static uint64_t response_frame(const cxdp_socket *s, int slot) { return s->idle[s->idle_count - 1 - slot]; }

uint8_t *cxdp_send_bytes(const cxdp_socket *s, int slot) { return s->memory + response_frame(s, slot) + HEAD; }

void cxdp_stage(cxdp_socket *s, int slot, int from, int length) {
  const struct query *q = &s->queries[from];
  const uint8_t *request = q->frame;
  int header = q->is_ipv6 ? IPV6 : IPV4, datagram = UDP + length;
  uint8_t *udp = cxdp_send_bytes(s, slot) - UDP, *ip = udp - header, *frame = ip - ETHERNET;
  memcpy(frame, request + 6, 6), memcpy(frame + 6, request, 6), memcpy(frame + 12, request + 12, 2);
  request += ETHERNET;
  // Responses are small enough to need no fragmentation, so IPv4 sets Don't Fragment (RFC 9715).
  static const uint8_t ipv4[12] = {0x45, 0, 0, 0, 0, 0, 0x40, 0, 64, IPPROTO_UDP};
  static const uint8_t ipv6[8] = {0x60, 0, 0, 0, 0, 0, IPPROTO_UDP, 64};
  if (q->is_ipv6) {
    memcpy(ip, ipv6, sizeof ipv6), write16(ip + 4, (unsigned)datagram);
    memcpy(ip + 8, request + 24, 16), memcpy(ip + 24, request + 8, 16);
  } else {
    memcpy(ip, ipv4, sizeof ipv4), write16(ip + 2, (unsigned)(IPV4 + datagram));
    memcpy(ip + 12, request + 16, 4), memcpy(ip + 16, request + 12, 4);
    uint16_t check = (uint16_t)~checksum_fold(checksum_add(0, ip, IPV4));
    memcpy(ip + 10, &check, 2);
  }
  memcpy(udp, request + header + 2, 2), memcpy(udp + 2, request + header, 2);
  write16(udp + 4, (unsigned)datagram), write16(udp + 6, 0);
  uint16_t check = (uint16_t)~checksum_fold(checksum_add(pseudo_header_sum(ip, q->is_ipv6, datagram), udp, datagram));
  // A UDP checksum of 0 means "no checksum".
  if (!check) check = 0xFFFF;
  memcpy(udp + 6, &check, 2);
  uint32_t all = (uint32_t)(ETHERNET + header + datagram);
  s->staged[slot] = (struct xdp_desc){.addr = (uint64_t)(frame - s->memory), .len = all};
}

void cxdp_flush(cxdp_socket *s, int count) {
  uint32_t at = *s->send.producer;
  for (int i = 0; i < count; i++) ((struct xdp_desc *)s->send.entries)[at++ % RING] = s->staged[i];
  publish(s->send.producer, at);
  s->idle_count -= count;
  for (int i = 0; i < KICKS_MAX && load_acquire(s->send.consumer) != at; i++) {
    if (!(load_acquire(s->send.flags) & XDP_RING_NEED_WAKEUP)) return;
    if (sendto(s->fd, NULL, 0, MSG_DONTWAIT, NULL, 0) < 0 && errno != EAGAIN && errno != EBUSY) return;
  }
}
