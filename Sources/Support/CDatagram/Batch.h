// A worker's buffers and the internal declarations shared by this module's files.
#pragma once
#include "CDatagram.h"
#include <stdbool.h>

enum { CONTROL_SIZE = 64, SLACK = 64 };

struct cdatagram_batch {
  int fd, count, receive_size, send_size;
  struct mmsghdr *rx, *tx;
  struct iovec *rx_iov, *tx_iov;
  struct sockaddr_storage *peers;
  uint8_t *rx_bytes, *tx_bytes, *rx_control, *tx_control;
  struct coalescer *coalescer; // NULL if UDP segmentation offload is unavailable
};

/// Returns NULL if the kernel lacks UDP_SEGMENT or memory runs out. Every response is then sent individually.
struct coalescer *coalescer_create(int fd, int count);
void coalescer_destroy(struct coalescer *coalescer);
/// Sleeps briefly if that is likely to produce a fuller batch. See Coalescer.c.
void coalescer_wait(struct coalescer *coalescer);
/// Like cdatagram_flush, but coalesces. Returns false, sending nothing, if no two responses can be coalesced.
bool coalescer_flush(cdatagram_batch *batch, int count, cdatagram_sent *sent);
/// Sends messages without coalescing, and returns how many the kernel rejected.
int send_all(int fd, struct mmsghdr *messages, int count);
