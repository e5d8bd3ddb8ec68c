"""With a memory limit, threads share malloc arenas, so that memory freed by one thread is reused by others."""

import os
from pathlib import Path
from unittest import mock

from servers import ServerTest

# glibc aligns each arena other than the main one to its maximum size.
ARENA_BYTES = 64 << 20


class AllocatorTest(ServerTest):
    def extra_arenas(self, *flags):
        server = self.server(*flags)
        server.register("web", "10.0.0.1:80")
        mappings = [line.split() for line in Path(f"/proc/{server.process.pid}/maps").read_text().splitlines()]
        starts = [int(fields[0].split("-")[0], 16) for fields in mappings if len(fields) == 5 and fields[1] == "rw-p"]
        ends = {int(fields[0].split("-")[1], 16) for fields in mappings if fields[1] == "---p"}
        return sum(start % ARENA_BYTES == 0 and start + ARENA_BYTES in ends for start in starts)

    def test_a_memory_limit_allows_one_arena_per_512_mib(self):
        self.assertEqual(self.extra_arenas("--memory-limit", "1000MiB"), 0)
        self.assertEqual(self.extra_arenas("--memory-limit", "1GiB"), 1)

    def test_threads_have_their_own_arenas_without_a_limit(self):
        self.assertGreater(self.extra_arenas("--memory-limit", "off"), 1)

    def test_the_environment_overrides_it(self):
        with mock.patch.dict(os.environ, MALLOC_ARENA_MAX="3"):
            self.assertEqual(self.extra_arenas("--memory-limit", "256MiB"), 2)
