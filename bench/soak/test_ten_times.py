"""ten_times.py must find each missed goal."""

import contextlib
import io
import unittest

from ten_times import Result, compare, key_of


class Goals(unittest.TestCase):
    def missed(self, seconds=12, index_bytes=1000, resident_bytes=5900):
        with contextlib.redirect_stdout(io.StringIO()):
            return compare(Result(1, {"join": 1}, 100, 5000), Result(10, {"join": seconds}, index_bytes, resident_bytes))

    def test_figures_at_their_limits_pass(self):
        self.assertEqual([], self.missed())

    def test_a_slow_task_is_named(self):
        self.assertEqual(["The join took 12.5 times as long."], self.missed(seconds=12.5))

    def test_both_figures_of_memory_count(self):
        self.assertEqual(["A key takes 101 bytes in the index."], self.missed(index_bytes=1010))
        self.assertEqual(["A key takes 101 bytes of resident memory."], self.missed(resident_bytes=5909))

    def test_a_name_has_36_bytes(self):
        self.assertEqual({36}, {len(key_of(number)) for number in (0, 9_999_999)})
