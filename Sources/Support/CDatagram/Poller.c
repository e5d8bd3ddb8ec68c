// epoll and eventfd for the forwarding thread. Swift's Glibc module exports neither.
#include "CDatagram.h"
#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

static int add(int poller, int fd, uint32_t events, uint32_t token) {
  struct epoll_event event = {.events = events, .data.u32 = token};
  return epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event) ? -errno : 0;
}

int cdatagram_poller_create(uint32_t wake_token, int *wake_fd) {
  int poller = epoll_create1(EPOLL_CLOEXEC);
  if (poller < 0) return -errno;
  int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  // Edge-triggered, so that every write is reported once and the counter never has to be read.
  int error = fd < 0 ? -errno : add(poller, fd, EPOLLIN | EPOLLET, wake_token);
  if (error) {
    if (fd >= 0) close(fd);
    close(poller);
    return error;
  }
  *wake_fd = fd;
  return poller;
}

int cdatagram_poller_add(int poller, int fd, uint32_t token) { return add(poller, fd, EPOLLIN, token); }

void cdatagram_poller_remove(int poller, int fd) { epoll_ctl(poller, EPOLL_CTL_DEL, fd, NULL); }

void cdatagram_poller_wake(int wake_fd) { eventfd_write(wake_fd, 1); }

int cdatagram_poller_wait(int poller, uint32_t *tokens, int capacity, int timeout_ms) {
  struct epoll_event events[CDATAGRAM_MAX_EVENTS];
  int count = epoll_wait(poller, events, capacity < CDATAGRAM_MAX_EVENTS ? capacity : CDATAGRAM_MAX_EVENTS, timeout_ms);
  if (count < 0) return -errno;
  for (int i = 0; i < count; i++) tokens[i] = events[i].data.u32;
  return count;
}
