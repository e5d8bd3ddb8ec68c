"""A data directory whose writes hang."""

import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from servers import Server, ServerTest, wait_for

SOURCE = Path(__file__).resolve().parent.parent / "lab/hung_disk.c"


class HungDiskTest(ServerTest):
    def setUp(self):
        directory = self.directory()
        library, self.switch = directory / "hung_disk.so", directory / "hung"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, SOURCE, "-ldl"], check=True, timeout=60)
        self.node = Server(directory, "--data-dir", str(directory / "data"))
        self.node.launcher = ["env", f"LD_PRELOAD={library}", f"LAB_HUNG_DISK={self.switch}"]
        self.addCleanup(self.node.kill)
        self.node.start()
        self.switch.touch()
        pool = ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown)
        self.addCleanup(self.switch.unlink, missing_ok=True)
        body = {"Node": "host", "Address": "10.0.0.1", "Service": {"Service": "db", "Port": 80}}
        self.request = pool.submit(self.node.call, "PUT", "/v1/catalog/register", body)

    def test_a_request_has_no_write_left_while_it_waits(self):
        wait_for(lambda: self.node.addresses("db"), "the service is registered")
        self.assertFalse(self.request.done())
        self.switch.unlink()
        self.assertTrue(self.request.result(60))

    def test_the_node_is_degraded_until_the_disk_responds(self):
        wait_for(lambda: self.node.metric("regdns_data_failing") == 1, "the stall is reported")
        self.assertIn("the disk has not responded", str(self.node.call("GET", "/healthz")))
        self.switch.unlink()
        wait_for(lambda: self.node.metric("regdns_data_failing") == 0, "the stall has ended")
