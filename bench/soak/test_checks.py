"""Each check of the soak must find its fault, and accept what is right."""

import unittest

import slow_commits
import verdict
from history import KeyHistory
from kernel_trace import requests_of
from pauses import Span, rests_of


class SlowCommits(unittest.TestCase):
    def wait(self, collection, **seen):
        """Of a commit of 100 ms that ends at second 1."""
        text = f"1970-01-01T00:00:01.000Z: 0 ms to write and 70 ms to sync, 30 ms for maintenance, including {collection} ms of garbage collection"
        facts = {"slowCommits": 0}, {"slowCommits": 1, "lastSlowCommits": text}
        [commit] = slow_commits.between("node", *facts, slow_commits.Observations(**seen))
        return round(slow_commits.wait_for_compaction(commit))

    def test_time_without_another_cause_counts(self):
        self.assertEqual(100, self.wait(0, pauses=[Span(2, 3, 1)]))

    def test_overlapping_causes_are_subtracted_once(self):
        self.assertEqual(60, self.wait(40, pauses=[Span(0.96, 1, 0.04)]))

    def test_a_collection_that_waited_for_a_compaction_counts(self):
        self.assertEqual(70, self.wait(90, compactions=[Span(0.9, 1, 0.06), Span(2, 3, 1)]))

    def test_a_rest_excuses_nothing_without_a_trace_of_the_discards(self):
        self.assertEqual(100, self.wait(0, rests=[Span(0, 2, 2)]))

    def test_a_compaction_that_is_awake_counts_although_it_uses_no_core(self):
        self.assertEqual(80, self.wait(0, rests=[Span(0, 0.92, 0.92)], discards=[]))

    def test_a_discard_during_a_rest_counts(self):
        self.assertEqual(60, self.wait(0, rests=[Span(0, 2, 2)], discards=[Span(0.94, 1.5, 0.56), Span(2, 3, 1)]))

    def test_a_discard_lasts_until_its_own_completion(self):
        events = [(0, "complete", "a"), (1, "issue", "a"), (2, "issue", "b"), (4, "complete", "a")]
        self.assertEqual([Span(1, 4, 3), Span(2, 9, 7)], list(requests_of(events, now=9)))

    def test_a_rest_needs_every_thread_asleep_between_two_samples(self):
        marks = [["a", "b"], ["a", "b"], ["a", "c"], ["a", None], ["a", None], ["a", "d"]]
        self.assertEqual([Span(1, 10, 9)], list(rests_of((10 * at, 10 * at + 1, each) for at, each in enumerate(marks))))


class Writes(unittest.TestCase):
    def setUp(self):
        self.key = KeyHistory("/k")

    def write(self, context="c", new_context="c", **more):
        name = self.key.next_name()
        self.key.on_acknowledged(name, context is not None, new_context, **more)
        return name

    def assert_error(self, values, text):
        self.assertTrue(any(text in error for error in self.key.errors_of(values)), self.key.errors_of(values))

    def test_a_lost_write_is_found(self):
        first = self.write()
        self.assertEqual([], self.key.errors_of([first]))
        self.assert_error([], "is lost")

    def test_a_lost_sibling_is_found(self):
        first, second = self.write(), self.write(context=None)
        self.assertEqual([], self.key.errors_of([first, second]))
        self.assert_error([second], f"{first} was acknowledged and not replaced, but is lost")

    def test_a_replaced_value_does_not_return(self):
        first, second = self.write(), self.write()
        self.assertEqual([], self.key.errors_of([second]))
        self.assert_error([first, second], f"{first} is returned, but it was replaced")

    def test_a_refused_value_does_not_appear(self):
        refused = self.key.next_name()
        self.assert_error([refused], "refused or never written")

    def test_a_value_is_returned_once(self):
        first = self.write()
        self.assert_error([first, first], "2 times")

    def test_a_write_of_unknown_outcome_may_replace_what_its_context_covers_and_nothing_else(self):
        first, second = self.write(), self.write(context=None)
        self.assertEqual([], self.key.on_read([first, second], "c"))
        unknown = self.key.next_name()
        self.key.on_unknown(unknown, sent_context=True)
        self.assertEqual([], self.key.errors_of([first, second]))
        self.assertEqual([], self.key.errors_of([unknown]))
        self.assert_error([unknown, first], "together with")
        self.assert_error([second], "is lost")
        self.key.on_read([first, second], "c")
        third = self.write()
        self.assertEqual([], self.key.errors_of([third]))
        self.assertEqual([], self.key.errors_of([third, unknown]), "it took effect late")
        self.assert_error([unknown], f"{third} was acknowledged")

    def test_a_delete_removes_and_a_delete_of_unknown_outcome_may(self):
        first = self.write()
        self.key.on_unknown(self.key.next_name(), sent_context=True, is_delete=True)
        self.assertEqual([], self.key.errors_of([first]))
        self.assertEqual([], self.key.errors_of([]))
        self.key.on_read([], "c")
        second = self.write()
        self.assert_error([], f"{second} was acknowledged")
        self.write(is_delete=True)
        self.assertEqual([], self.key.errors_of([]))
        self.assert_error([second], "replaced")


class Log(unittest.TestCase):
    def lines(self, count, seconds_between):
        return [f"2026-11-30T23:{50 + at * seconds_between // 60:02}:{at * seconds_between % 60:02}.007Z warning 1102 node-1 No. {at}."
                for at in range(count)]

    def test_a_line_that_differs_only_in_numbers_is_repeated(self):
        self.assertEqual([], verdict.repeated_lines("node-1", self.lines(10, 1)))
        self.assertIn("11 times", verdict.repeated_lines("node-1", self.lines(11, 1))[0])
        self.assertEqual([], verdict.repeated_lines("node-1", self.lines(50, 6)))

    def test_a_stack_trace_counts_too(self):
        self.assertTrue(verdict.repeated_lines("node-1", ["   at AkkaKv.Fault()"] * 11))


if __name__ == "__main__":
    unittest.main()
