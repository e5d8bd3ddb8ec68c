// hung_disk.c: a library for LD_PRELOAD that blocks a program's positioned writes and syncs, which are how SQLite
// writes, while the file $LAB_HUNG_DISK exists. Each blocked call appends one byte to that file.
//
// Unlike a frozen file system, it needs no block device, and the program can still be killed if the test crashes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static void wait_for_disk(void) {
    const char *path = getenv("LAB_HUNG_DISK");
    int file = path ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (file < 0) return;
    if (write(file, ".", 1) != 1) abort();
    close(file);
    while (access(path, F_OK) == 0) usleep(20000);
}

#define BLOCKING(type, name, parameters, arguments) \
    type name parameters { \
        wait_for_disk(); \
        return ((type(*) parameters)dlsym(RTLD_NEXT, #name))arguments; \
    }

BLOCKING(ssize_t, pwrite, (int file, const void *data, size_t count, off_t offset), (file, data, count, offset))
BLOCKING(ssize_t, pwrite64, (int file, const void *data, size_t count, off64_t offset), (file, data, count, offset))
BLOCKING(int, fsync, (int file), (file))
BLOCKING(int, fdatasync, (int file), (file))
