"""Which closed connections whole_product.py counts as failed requests. Run: /usr/bin/python3 -m unittest discover bench/soak"""

import contextlib
import importlib.util
import io
import pathlib
import socket
import unittest
import unittest.mock

if not importlib.util.find_spec("hiredis"):
    raise unittest.SkipTest("the links need python3-hiredis")

from product.ledger import Ledger
from product.links import Destination, Failed, RedisLink
from product.processes import Process
from product.recorder import Recorder


class ClosedConnections(unittest.TestCase):
    def setUp(self):
        self.node, self.recorder = Process("node", 0, pathlib.Path()), Recorder(Ledger(":memory:"))
        self.link = self.enterContext(contextlib.closing(RedisLink(Destination([self.node].copy), self.recorder, "idle", 0)))
        self.enterContext(unittest.mock.patch("socket.create_connection", self.answer_one_ping))
        self.assertEqual("PONG", self.link.run("PING"))

    @staticmethod
    def answer_one_ping(*_):
        connection = unittest.mock.Mock(socket.socket)
        connection.recv.side_effect = [b"+OK\r\n+OK\r\n", b"+PONG\r\n", b""]
        return connection

    def test_a_connection_that_a_running_node_has_closed_is_found(self):
        with contextlib.redirect_stdout(io.StringIO()), self.assertRaises(Failed):
            self.link.run("PING")
        self.assertEqual(["FAILED_REQUEST"], [finding["condition"] for finding in self.recorder.ledger.rows("finding")])

    def test_a_start_within_the_same_process_ends_the_earlier_connections(self):
        self.node.on_started()
        self.assertEqual("PONG", self.link.run("PING"))
