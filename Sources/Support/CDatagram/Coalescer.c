// Coalesces responses with UDP generic segmentation offload (UDP_SEGMENT), also called "joining". Most of the
// cost of a response is its path through the kernel, so responses to the same client are sent as one message, which is
// split into datagrams late in the send path or on the receiving side. All segments of a message have the same length,
// except that the last may be shorter.
//
// Fuller batches coalesce better. A worker that has just coalesced most of a batch therefore sleeps for
// WAIT_NANOSECONDS before the next one, provided that the query rate predicts at least MIN_EXPECTED new queries in
// that time.
//
// If the kernel rejects a coalesced message (segments above the path MTU, IPsec, or a device without checksum offload),
// its responses are sent individually, and so are similar responses to that address for REJECTION_SECONDS.
#define _GNU_SOURCE
#include "Batch.h"
#include <errno.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>

#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif

enum {
  COUNT_MAX = 64,     // maximum batch size, which is also the kernel's segment limit
  BUCKETS = 128,      // a power of two above COUNT_MAX, so that probing terminates
  PAYLOAD_MAX = 65507, // maximum payload of one message
  REJECTION_SLOTS = 64,
  REJECTION_SECONDS = 10,
  WAIT_NANOSECONDS = 30000,
  MIN_EXPECTED = 4,
};

/// Records that the kernel rejected segments of `length` bytes or more to an address.
struct rejection {
  uint64_t address;
  size_t length;
  time_t until;
};

struct coalescer {
  int count;
  bool is_full, should_wait, has_low_slack;
  int64_t flushed_at; // when a mostly coalesced batch was last flushed, in nanoseconds
  // Responses with the same source and destination form a chain: a linked list of slots.
  uint8_t first[COUNT_MAX], last[COUNT_MAX], next[COUNT_MAX];
  // The messages to send. `order` lists the slots message by message, and `parts` counts the slots of each message.
  uint8_t order[COUNT_MAX], parts[COUNT_MAX];
  struct mmsghdr messages[COUNT_MAX];
  struct iovec iov[COUNT_MAX];
  _Alignas(struct cmsghdr) uint8_t control[COUNT_MAX][CONTROL_SIZE];
  struct rejection rejections[REJECTION_SLOTS];
};

struct coalescer *coalescer_create(int fd, int count) {
  // Probe for UDP_SEGMENT support. Kernels before 4.18 would send all segments as one datagram.
  int length = 1000, none = 0, known = 0;
  socklen_t size = sizeof known;
  if (count > COUNT_MAX || setsockopt(fd, IPPROTO_UDP, UDP_SEGMENT, &length, sizeof length) ||
      getsockopt(fd, IPPROTO_UDP, UDP_SEGMENT, &known, &size) || known != length ||
      setsockopt(fd, IPPROTO_UDP, UDP_SEGMENT, &none, sizeof none))
    return NULL;
  struct coalescer *j = calloc(1, sizeof *j);
  if (!j) return NULL;
  j->count = count;
  return j;
}

void coalescer_destroy(struct coalescer *j) { free(j); }

// MARK: Waiting

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

void coalescer_wait(struct coalescer *j) {
  if (!j->should_wait) return;
  j->should_wait = false;
  if (!j->has_low_slack) {
    // The default timer slack would wake the thread up to 50 microseconds late.
    struct timespec tick;
    if (clock_getres(CLOCK_MONOTONIC, &tick) || tick.tv_sec || tick.tv_nsec > 1000) return;
    j->has_low_slack = prctl(PR_SET_TIMERSLACK, 1000, 0, 0, 0) == 0;
  }
  struct timespec time = {.tv_nsec = WAIT_NANOSECONDS};
  if (j->has_low_slack) nanosleep(&time, NULL);
}

/// Decides whether to sleep before the next batch. Called after a batch in which most responses were coalesced.
static void plan_wait(struct coalescer *j, int count) {
  int64_t time = now(), since = time - j->flushed_at;
  j->flushed_at = time;
  j->should_wait = count < j->count && count * (int64_t)WAIT_NANOSECONDS >= MIN_EXPECTED * since;
}

// MARK: Grouping by destination

static uint64_t load(const void *bytes, size_t offset) {
  uint64_t value;
  memcpy(&value, (const uint8_t *)bytes + offset, sizeof value);
  return value;
}

/// Hashes an address, with or without its port. The bytes after an IPv4 address are 0, from calloc and the kernel.
static uint64_t hash(const struct sockaddr_storage *a, bool with_port) {
  return (load(a, with_port ? 0 : 4) ^ load(a, 8) * 3 ^ load(a, 16) * 5) * 0x9E3779B97F4A7C15;
}

static bool has_same_endpoints(const struct msghdr *a, const struct msghdr *b) {
  return a->msg_namelen == b->msg_namelen && a->msg_controllen == b->msg_controllen &&
         !memcmp(a->msg_name, b->msg_name, a->msg_namelen) &&
         (!a->msg_controllen || !memcmp(a->msg_control, b->msg_control, a->msg_controllen));
}

/// Groups the slots into chains and returns the number of chains.
static int chain(struct coalescer *j, const struct mmsghdr *tx, int count) {
  uint8_t buckets[BUCKETS] = {0}; // 1-based chain numbers; 0 is an empty bucket
  int chains = 0;
  for (int i = 0; i < count; i++) {
    j->next[i] = COUNT_MAX;
    unsigned index = (unsigned)(hash(tx[i].msg_hdr.msg_name, true) >> 57);
    while (buckets[index] && !has_same_endpoints(&tx[j->first[buckets[index] - 1]].msg_hdr, &tx[i].msg_hdr))
      index = (index + 1) % BUCKETS;
    if (buckets[index]) {
      int found = buckets[index] - 1;
      j->next[j->last[found]] = (uint8_t)i, j->last[found] = (uint8_t)i;
    } else {
      j->first[chains] = j->last[chains] = (uint8_t)i;
      buckets[index] = (uint8_t)++chains;
    }
  }
  return chains;
}

/// Writes the slots of a chain to `order`, longest response first, and returns their number.
static int sort(const struct coalescer *j, const struct iovec *iov, int chain, uint8_t *order) {
  int count = 0;
  for (uint8_t slot = j->first[chain]; slot < COUNT_MAX; slot = j->next[slot]) {
    int index = count++;
    for (; index > 0 && iov[order[index - 1]].iov_len < iov[slot].iov_len; index--) order[index] = order[index - 1];
    order[index] = slot;
  }
  return count;
}

// MARK: Rejected messages

static struct rejection *rejection(struct coalescer *j, const struct sockaddr_storage *peer, uint64_t *address) {
  *address = hash(peer, false);
  return &j->rejections[*address >> 58];
}

/// Returns the exclusive upper limit, in bytes, on the segment length for this address.
static size_t segment_limit(struct coalescer *j, const struct sockaddr_storage *peer) {
  uint64_t address;
  struct rejection *r = rejection(j, peer, &address);
  if (!r->until || r->address != address) return PAYLOAD_MAX;
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
  if (time.tv_sec < r->until) return r->length;
  r->until = 0;
  return PAYLOAD_MAX;
}

static void record_rejection(struct coalescer *j, const struct sockaddr_storage *peer, size_t length, int error) {
  // Other errors, such as a full queue, are transient.
  if (error != EINVAL && error != EMSGSIZE && error != EIO) return;
  uint64_t address;
  struct rejection *r = rejection(j, peer, &address);
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
  *r = (struct rejection){address, error == EIO ? 0 : length, time.tv_sec + REJECTION_SECONDS};
}

// MARK: Sending

/// Builds one message from as many leading slots of `order` as fit, and returns their number.
static int build_message(cdatagram_batch *b, int message, const uint8_t *order, int count, struct iovec *iov,
                         size_t limit) {
  struct coalescer *j = b->coalescer;
  size_t length = b->tx_iov[order[0]].iov_len, total = length;
  int parts = 1;
  if (length < limit)
    for (; parts < count && total + b->tx_iov[order[parts]].iov_len <= PAYLOAD_MAX; parts++) {
      size_t part = b->tx_iov[order[parts]].iov_len;
      total += part;
      if (part < length) { parts++; break; }
    }
  struct msghdr *h = &j->messages[message].msg_hdr;
  *h = b->tx[order[0]].msg_hdr;
  if (parts == 1) return 1;
  for (int i = 0; i < parts; i++) iov[i] = b->tx_iov[order[i]];
  h->msg_iov = iov, h->msg_iovlen = (size_t)parts;
  uint8_t *control = j->control[message];
  if (h->msg_controllen) memcpy(control, h->msg_control, h->msg_controllen);
  struct cmsghdr *c = (struct cmsghdr *)(control + h->msg_controllen);
  uint16_t segment = (uint16_t)length;
  c->cmsg_level = IPPROTO_UDP, c->cmsg_type = UDP_SEGMENT, c->cmsg_len = CMSG_LEN(sizeof segment);
  memcpy(CMSG_DATA(c), &segment, sizeof segment);
  h->msg_control = control, h->msg_controllen += CMSG_SPACE(sizeof segment);
  return parts;
}

/// Sends the responses of a rejected coalesced message individually.
static void send_individually(cdatagram_batch *b, int message, const uint8_t *order, int error, cdatagram_sent *sent) {
  struct coalescer *j = b->coalescer;
  record_rejection(j, j->messages[message].msg_hdr.msg_name, b->tx_iov[order[0]].iov_len, error);
  sent->parted++, sent->joined -= j->parts[message];
  for (int i = 0; i < j->parts[message]; i++) sent->refused += send_all(b->fd, &b->tx[order[i]], 1);
}

bool coalescer_flush(cdatagram_batch *b, int count, cdatagram_sent *sent) {
  struct coalescer *j = b->coalescer;
  if (count < 2) return false;
  int chains = chain(j, b->tx, count);
  if (chains == count) return false;
  int messages = 0, slots = 0;
  for (int c = 0; c < chains; c++) {
    uint8_t *order = j->order + slots;
    int left = sort(j, b->tx_iov, c, order);
    size_t limit = left > 1 ? segment_limit(j, b->tx[order[0]].msg_hdr.msg_name) : 0;
    while (left > 0) {
      int parts = build_message(b, messages, order, left, j->iov + slots, limit);
      j->parts[messages++] = (uint8_t)parts;
      if (parts > 1) sent->joined += parts;
      order += parts, slots += parts, left -= parts;
    }
  }
  int planned = sent->joined, slot = 0;
  for (int done = 0; done < messages;) {
    int n = sendmmsg(b->fd, j->messages + done, (unsigned)(messages - done), 0);
    if (n < 0 && errno == EINTR) continue;
    if (n > 0) {
      for (; n > 0; n--) slot += j->parts[done++];
      continue;
    }
    if (j->parts[done] > 1) send_individually(b, done, j->order + slot, errno, sent);
    else sent->refused++;
    slot += j->parts[done++];
  }
  if (planned > count / 2) plan_wait(j, count);
  return true;
}
