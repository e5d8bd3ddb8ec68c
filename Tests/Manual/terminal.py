"""A pseudo-terminal that records what is written to it. regdns prints tables on a terminal and JSON elsewhere."""

import contextlib
import os
import re
import termios

ROWS, COLUMNS = 50, 120
ESCAPE_SEQUENCE = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


class Terminal:
    def __init__(self):
        self.reader, self.writer = os.openpty()
        self.path = os.ttyname(self.writer)
        self.received = b""
        os.set_blocking(self.reader, False)
        termios.tcsetwinsize(self.writer, (ROWS, COLUMNS))

    def fileno(self):
        return self.reader

    def drain(self):
        with contextlib.suppress(BlockingIOError):
            for _ in range(1000):
                self.received = (self.received + os.read(self.reader, 65536))[-1_000_000:]

    def lines(self):
        """What the screen shows: without colours, and without text that a carriage return has overwritten."""
        self.drain()
        text = ESCAPE_SEQUENCE.sub("", self.received.decode(errors="replace")).rstrip()
        return [line.rstrip("\r").rpartition("\r")[2] for line in text.split("\n")]

    def close(self):
        os.close(self.reader)
        os.close(self.writer)
