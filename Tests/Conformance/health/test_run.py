"""`regdns run` as an init process: stop signals, terminals, sockets from a service manager, and token renewal."""

import os
import pty
import select
import shlex
import signal
import socket
import subprocess
import sys

from servers import wait_for
from test_cli import SIGNAL_PRINTER, command, is_running
from test_holders import CopyTest

RUN = ("run", "web", "10.0.0.1:80", "--ttl", "1")
# A wrapper that passes no signal on to its server, which prints its process ID.
WRAPPER = ("sh", "-c", "sh -c 'echo $$; exec sleep 60'; true")

# Adopts orphans and never reaps them, like `sleep infinity` as PID 1 of a container.
LAZY_INIT = """
import ctypes, subprocess, sys
ctypes.CDLL(None).prctl(36, 1)  # PR_SET_CHILD_SUBREAPER
run = subprocess.Popen(sys.argv[1:])
sys.stdin.readline()
run.terminate()
sys.exit(run.wait())
"""


class Signals(CopyTest):
    def test_the_stop_signal_starts_the_drain_and_follows_it(self):
        server = self.server()
        for name, number in (("QUIT", signal.SIGTERM), ("sigquit", signal.SIGQUIT), ("3", signal.SIGINT)):
            run = self.run_program(server, options=("--stop-signal", name, "--stop-timeout", "1h"))
            wait_for(lambda: server.addresses("web"), "the instance resolves")
            run.signal(number)
            wait_for(lambda run=run: run.lines()[1:], "the program has received a signal")
            self.assertEqual((run.lines()[1:], server.addresses("web")), (["SIGQUIT"], []))
            run.signal(signal.SIGTERM)
            self.assertEqual(run.wait(), 137)

    def test_the_watchdog_sends_the_stop_signal(self):
        run = self.run_program(self.server(), options=("--stop-signal", "USR1", "--stop-timeout", "1s"))
        run.signal(signal.SIGKILL)
        wait_for(lambda: not is_running(run.program_pid()), "the program has been killed")
        self.assertEqual(run.lines()[1:], ["SIGUSR1"])

    def test_an_unknown_stop_signal_is_rejected(self):
        result = self.regdns(self.fake(lambda *_: (500, {})), *RUN, "--stop-signal", "STOP", "--", "true", status=2)
        self.assertRegex(result.stderr, "--stop-signal: 'STOP' is not .* TERM, INT, QUIT")

    def test_a_hangup_under_nohup_stops_nothing(self):
        server = self.server()
        script = "trap 'echo alive' USR1; echo $$; while :; do sleep 0.05; done"
        run = self.background(["nohup", *command(server, *RUN, "--", "sh", "-c", script)])
        run.program_pid()
        for count in (1, 2):
            run.signal(signal.SIGHUP)
            run.signal(signal.SIGUSR1)
            wait_for(lambda count=count: run.lines().count("alive") == count, "the program still runs")
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])

    def test_a_stopped_program_gets_its_stop_signal(self):
        run = self.run_program(self.server(), options=("--stop-timeout", "1h"))
        os.kill(run.program_pid(), signal.SIGSTOP)
        self.stop(run, 7)

    def test_a_zombie_does_not_delay_the_exit(self):
        arguments = command(self.server(), *RUN, "--stop-timeout", "20s", "--", *WRAPPER)
        init = self.background([sys.executable, "-c", LAZY_INIT, *arguments], stdin=subprocess.PIPE)
        init.program_pid()
        init.process.stdin.close()
        self.assertEqual(init.wait(), 143)
        self.assertNotIn("did not exit", init.errors())


class Inheritance(CopyTest):
    def test_an_activated_socket_is_for_the_program(self):
        server, listener = self.server(), self.enterContext(socket.create_server(("127.0.0.1", 0)))
        check = 'echo "$$ $LISTEN_PID $WATCHDOG_PID $LISTEN_FDS"; test -S /proc/$$/fd/3'
        for value in ("$$", "1"):
            manager = f'LISTEN_PID={value} WATCHDOG_PID={value} LISTEN_FDS=1 exec "$@" 3<&0'
            arguments = ["sh", "-c", manager, "sh", *command(server, *RUN, "--", "sh", "-c", check)]
            run = self.background(arguments, stdin=listener)
            self.assertEqual(run.wait(), 0, run.errors())
            own, *variables = run.lines()[0].split()
            self.assertEqual(variables, [own, own, "1"] if value == "$$" else ["1", "1", "1"])

    def test_an_error_names_the_interpreter_line_of_a_script(self):
        server, script = self.server(), self.directory() / "script"
        for text, status in (("echo a\n", 126), ("#!/missing\n", 127)):
            script.write_text(text)
            script.chmod(0o755)
            self.assertIn("#!", self.regdns(server, *RUN, "--", script, status=status).stderr)

    def test_arguments_and_paths_need_not_be_utf8(self):
        program = bytes(self.directory()) + b"/print-\xff"
        os.symlink("/usr/bin/printf", program)
        run = self.background([*command(self.server(), *RUN, "--"), program, "[%s]", b"caf\xe9", "", "--"])
        self.assertEqual((run.wait(), run.stdout.read_bytes()), (0, b"[caf\xe9][][--]"))


class Terminal(CopyTest):
    """Commands that are typed into an interactive shell."""

    def setUp(self):
        self.node, self.output = self.server(), ""
        self.controller, terminal = pty.openpty()
        self.addCleanup(os.close, self.controller)
        shell = subprocess.Popen(
            ["setsid", "--ctty", "bash", "--norc", "--noediting", "-i"],
            stdin=terminal,
            stdout=terminal,
            stderr=terminal,
            env={**os.environ, "HISTFILE": "/dev/null"},
        )
        os.close(terminal)
        self.addCleanup(shell.wait)
        self.addCleanup(shell.send_signal, signal.SIGHUP)

    def line(self, *program):
        return shlex.join(command(self.node, *RUN, "--", *program))

    def type(self, text, expected):
        """Types the text, and waits until the terminal shows `expected`, which the text must not contain."""

        def appeared():
            while select.select([self.controller], [], [], 0)[0]:
                self.output += os.read(self.controller, 65536).decode()
            return expected in self.output

        self.output = ""
        os.write(self.controller, text.encode())
        wait_for(appeared, f"the terminal shows {expected}")

    def start_wrapper(self):
        file = self.directory() / "pid"
        self.type(f"{self.line(*WRAPPER)} >{file} &\n", "[1]")
        server = int(wait_for(lambda: file.exists() and file.read_text(), "the server has started"))
        self.addCleanup(lambda: is_running(server) and os.kill(server, signal.SIGKILL))
        return server

    def test_the_children_of_a_wrapper_are_stopped(self):
        server = self.start_wrapper()
        self.type("kill $!; wait $!; echo status $?\n", "status 143")
        self.assertFalse(is_running(server))

    def test_the_watchdog_stops_them_too(self):
        server = self.start_wrapper()
        os.write(self.controller, b"kill -KILL $!\n")
        wait_for(lambda: not is_running(server), "the server has exited")

    def test_ctrl_z_and_fg(self):
        self.type(self.line("sh", "-c", "echo $((6 * 7)); read word; echo got $word") + "\n", "42\r")
        self.type("\x1a", "Stopped")
        self.type("fg\nhello\n", "got hello")

    def test_the_rest_of_a_pipeline_keeps_the_terminal(self):
        program = self.line("sh", "-c", "echo started; exec yes")
        self.type(f"{program} | (read line; read word </dev/tty; echo got $word)\nhello\n", "got hello")


class Tokens(CopyTest):
    def setUp(self):
        self.secret, self.file = self.directory() / "secret", self.directory() / "token"
        self.local("keygen", "token", "--out", self.secret)
        self.node = self.server("--auth", "jwt", "--jwt-secret-file", str(self.secret), "--lease-min", "1s")

    def local(self, *arguments):
        subprocess.run([os.environ["REGDNS"], *arguments], check=True, capture_output=True, timeout=60)

    def issue(self, lifetime):
        options = ("--expires", lifetime, "--jwt-secret-file", self.secret, "--out", self.file)
        self.local("token", "--namespace", "default", *options)

    def test_a_renewed_token_file_is_read_again(self):
        self.issue("8s")
        options = ("--lease", "3s", "--token-file", self.file)
        run = self.run_program(self.node, sys.executable, "-c", SIGNAL_PRINTER, options=options)
        keeper = self.background(command(self.node, "add", "db", "10.0.0.2:80", "--keep", *options))

        def count():
            return len(self.node.addresses("web") + self.node.addresses("db"))

        wait_for(lambda: count() == 2, "both instances resolve")
        self.file.unlink()
        wait_for(lambda: count() == 0, "the token and the leases have expired")
        self.assertIn(f"could not be renewed: --token-file {self.file}", keeper.errors())
        self.issue("1h")
        wait_for(lambda: count() == 2, "both instances resolve again")
        self.stop(run, 7)
        self.stop(keeper)
        self.assertEqual(count(), 0)
