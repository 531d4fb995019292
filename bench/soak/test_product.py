"""Each check of whole_product.py must find its fault, and accept what is right. Run: python3 -m unittest discover bench/soak"""

import contextlib
import io
import pathlib
import pickle
import random
import tempfile
import unittest

from product import growth, report, rules
from product.bounds import Lease, MergedCounter
from product.files import sizes_in
from product.ledger import Condition, Ledger
from product.model import OPEN_WRITES_MAX, READ, Model
from product.pace import Pace
from product.recorder import Recorder
from product.timeline import Timeline


def call(model, operation, reply, arrived_before=0):
    return model.on_reply(model.begin(operation), reply, arrived_before)


def give_up(model, operation, now=100):
    model.on_unknown(model.begin(operation), now)


class Linearizability(unittest.TestCase):
    def setUp(self):
        self.counter = Model(rules.counter, 0)

    def test_a_lost_write_is_found(self):
        self.assertIsNone(call(self.counter, ("add", 5), 5))
        self.assertIn("gave 0; the model allows ['5']", call(self.counter, READ, 0))

    def test_a_write_that_runs_twice_is_found(self):
        give_up(self.counter, ("add", 5))
        self.assertIsNone(call(self.counter, READ, 5))
        self.assertTrue(call(self.counter, READ, 10))

    def test_an_unknown_write_may_run_late_but_is_not_undone(self):
        give_up(self.counter, ("add", 5))
        self.assertIsNone(call(self.counter, ("add", 1), 1))
        self.assertIsNone(call(self.counter, READ, 6))
        self.assertTrue(call(self.counter, READ, 1))

    def test_only_a_write_after_its_arrival_settles_an_unknown_write(self):
        give_up(self.counter, ("add", 5), now=100)
        self.assertIsNone(call(self.counter, READ, 0, arrived_before=101))
        self.assertIsNone(call(self.counter, ("add", 1), 1, arrived_before=99))
        self.assertTrue(self.counter.open)
        self.assertIsNone(call(self.counter, ("add", 1), 2, arrived_before=101))
        self.assertTrue(call(self.counter, READ, 7))

    def test_a_refused_write_must_not_show(self):
        refused = self.counter.begin(("add", 5))
        self.assertIsNone(call(self.counter, READ, 5))
        self.assertIn("was refused", self.counter.on_refusal(refused))

    def test_concurrent_increments_do_not_get_the_same_number(self):
        first, second = self.counter.begin(("add", 1)), self.counter.begin(("add", 1))
        self.assertIsNone(self.counter.on_reply(second, 1))
        self.assertTrue(self.counter.on_reply(first, 1))

    def test_a_write_that_was_open_at_an_interruption_may_have_run_or_not(self):
        self.counter.begin(("add", 5))
        for value, is_right in [(0, True), (5, True), (10, False)]:
            loaded = pickle.loads(pickle.dumps(self.counter))
            loaded.resume(now=100)
            self.assertEqual(is_right, call(loaded, READ, value) is None)

    def test_writes_wait_while_many_may_still_arrive(self):
        for amount in range(OPEN_WRITES_MAX):
            give_up(self.counter, ("add", amount), now=100)
        self.assertFalse(self.counter.takes_writes(arrived_before=99))
        self.assertTrue(self.counter.takes_writes(arrived_before=101))

    def test_a_backup_may_have_only_the_states_of_its_time(self):
        call(self.counter, ("add", 1), 1)
        self.counter.begin_watch()
        call(self.counter, ("add", 1), 2)
        give_up(self.counter, ("add", 5))
        self.assertEqual({1, 2, 7}, self.counter.end_watch())

    def test_an_ended_session_does_not_come_back(self):
        session = Model(rules.session, "a")
        self.assertIsNone(call(session, ("end",), 1))
        self.assertTrue(call(session, READ, "a"))

    def test_a_job_is_taken_once_and_in_its_turn(self):
        for second, is_right in [("b", True), ("a", False), ("c", False), (None, False)]:
            queue = Model(rules.queue, (("a", "b", "c"), ()))
            self.assertIsNone(call(queue, ("take",), "a"))
            self.assertEqual(is_right, call(queue, ("take",), second) is None)

    def test_half_a_transfer_is_found(self):
        for balances, is_right in [((0, 0), True), ((-3, 3), True), ((-3, 0), False)]:
            bank = Model(rules.bank, (0, 0))
            give_up(bank, ("pay", 0, 1, 3))
            self.assertEqual(is_right, call(bank, READ, balances) is None)

    def test_an_uncovered_payment_is_found(self):
        self.assertIsNone(call(Model(rules.bank, (2, 0)), ("pay if covered", 0, 1, 3), None))
        self.assertTrue(call(Model(rules.bank, (2, 0)), ("pay if covered", 0, 1, 3), (-1, 3)))

    def test_a_projection_that_skips_an_event_is_found(self):
        account = Model(rules.account, (0, 0))
        self.assertIsNone(call(account, ("book", 0), (1, 0)))
        self.assertTrue(call(account, READ, (0, 0)))

    def test_a_right_store_is_never_contradicted(self):
        seed = random.randrange(1 << 30)
        print(f"Seed {seed}")
        chance, model, state = random.Random(seed), Model(rules.queue, ((), ())), ((), ())
        sent, replies, abandoned = {}, {}, {}
        for now in range(3000):
            drawn = chance.random()
            if drawn < 0.3 and len(sent) + len(replies) < 3:
                operations = [("push", str(now)), ("take",), ("finish", chance.choice(state[1] or ["none"]))]
                operation = chance.choice([READ, *operations]) if model.takes_writes(now - 50) else READ
                sent[model.begin(operation)] = operation
            elif drawn < 0.6 and sent:
                number = chance.choice(list(sent))
                state, replies[number] = rules.queue(state, sent.pop(number))
            elif drawn < 0.9 and replies:
                number = chance.choice(list(replies))
                self.assertIsNone(model.on_reply(number, replies.pop(number), arrived_before=now - 1000))
            elif drawn < 0.92 and sent:
                number = chance.choice(list(sent))
                del sent[number]
                self.assertIsNone(model.on_refusal(number))
            elif drawn < 0.95 and (sent or replies):
                number = chance.choice([*sent, *replies])
                replies.pop(number, None)
                abandoned |= {now + chance.randrange(1, 40): sent.pop(number)} if number in sent else {}
                model.on_unknown(number, now)
            if now in abandoned:
                state, _ = rules.queue(state, abandoned.pop(now))
        self.assertGreater(model.calls, 100)


class Bounds(unittest.TestCase):
    def test_only_a_read_of_all_owners_must_have_every_increment(self):
        self.assertIsNone(MergedCounter(3, 4).on_read(2, has_all_owners=False))
        self.assertTrue(MergedCounter(3, 4).on_read(2, has_all_owners=True))
        self.assertTrue(MergedCounter(3, 4).on_read(5, has_all_owners=False))

    def test_an_unknown_increment_that_was_read_stays(self):
        counter = MergedCounter(3, 4)
        self.assertIsNone(counter.on_read(4, has_all_owners=True))
        self.assertTrue(counter.on_read(3, has_all_owners=True))

    def test_a_lock_has_one_holder_until_its_release_or_the_end_of_its_lease(self):
        self.assertIn("1.000 s left", Lease(7, held_until=10).on_grant(8, 7, until=11, now=9))
        self.assertIsNone(Lease(7, held_until=10).on_grant(8, 7, until=11, now=10.5))
        released = Lease(7, held_until=10)
        released.before_release(7)
        self.assertIsNone(released.on_grant(8, 7, until=11, now=9))

    def test_fencing_tokens_grow_but_a_late_reply_may_be_overtaken(self):
        self.assertTrue(Lease(7).on_grant(6, 5, until=11, now=10))
        self.assertIsNone(Lease(7).on_grant(6, 5, until=11, now=12))
        self.assertTrue(Lease(7).on_grant(5, 5, until=11, now=12))
        self.assertTrue(Lease(7).on_grant(7, 5, until=11, now=12))

    def test_an_id_is_repeated_only_within_its_scheme(self):
        ledger = Ledger(":memory:")
        self.assertEqual(["2"], ledger.add_ids("ticket", ["1", "2", "2"]))
        self.assertEqual([], ledger.add_ids("increment", ["1"]))
        self.assertEqual(["1"], ledger.add_ids("ticket", ["3", "1"]))


class Excuses(unittest.TestCase):
    def test_a_fault_excuses_only_the_requests_that_overlap_it(self):
        recorder = Recorder(Ledger(":memory:"))
        recorder.timeline.open("kill", 10).ended = 20
        with contextlib.redirect_stdout(io.StringIO()):
            for sent, ended in [(8, 9), (9, 11), (19, 25), (21, 22)]:
                recorder.on_failure("w", sent, ended, "timeout")
        self.assertEqual(["FAILED_REQUEST"] * 2, [finding["condition"] for finding in recorder.ledger.rows("finding")])
        self.assertEqual(2, recorder.outcomes["w", "kill"])

    def test_a_request_may_arrive_until_a_minute_after_its_fault(self):
        timeline = Timeline()
        timeline.open("pause", 100).ended = 200
        self.assertEqual(100, timeline.arrived_before(259))
        self.assertEqual(201, timeline.arrived_before(261))


class Schedule(unittest.TestCase):
    def test_a_real_hour_has_real_minutes(self):
        self.assertEqual(3600 + 55 * 60, Pace(3600).clock_of(1, 55))

    def test_a_short_hour_leaves_eight_minutes_from_its_last_fault_to_the_next(self):
        for pace in map(Pace, [1200, 1500, 2400]):
            self.assertAlmostEqual(480, pace.clock_of(1, 5) - pace.clock_of(0, 55))

    def test_the_steps_of_a_very_short_hour_keep_their_order(self):
        self.assertTrue(0 < Pace(120).clock_of(0, 1) < Pace(120).clock_of(0, 55) < Pace(120).clock_of(1, 1))


class Verdict(unittest.TestCase):
    def samples(self, **third_hour):
        usual = {"node": "n", "has_compacted": True, "memory": 100, "descriptors": 100, "files": 100, "spare": 0}
        hours = [{**usual, "memory": 10}, usual, {**usual, **third_hour}]
        return [{"clock": at + share, "deadKeys": dead, **hour} for at, hour in enumerate(hours) for share, dead in [(0, 100), (0.9, 49)]]

    def problems(self, samples, whole_hours=3):
        return growth.problems_of(growth.medians_of(samples, hour_seconds=1), ["n"], whole_hours)

    def judge(self, samples, has_ended=True, finding=None):
        ledger = Ledger(":memory:")
        ledger.save("clock", 3)
        ledger.append("part", has_ended=has_ended)
        for sample in samples:
            ledger.append("sample", **sample)
        if finding:
            ledger.append("finding", condition=finding.name, text="broken")
        with contextlib.redirect_stdout(io.StringIO()):
            return report.judge(ledger, 1, ["n"])

    def test_a_change_of_more_than_a_tenth_is_found(self):
        for measure in growth.MEASURES:
            self.assertEqual([], self.problems(self.samples(**{measure: 109})))
            self.assertIn("1.11 times", self.problems(self.samples(**{measure: 111}))[0])
            self.assertIn("0.89 times", self.problems(self.samples(**{measure: 89}))[0])

    def test_the_segment_that_is_made_ahead_is_no_growth(self):
        self.assertEqual([], self.problems(self.samples(files=164, spare=64)))
        self.assertIn("1.11 times", self.problems(self.samples(files=175, spare=64))[0])

    def test_only_a_segment_without_records_is_spare(self):
        empty, used = b"h" * 64 + bytes(936), b"h" * 64 + b"record".ljust(936, b"\0")
        files = {"segment-1.log": used, "segment-2.log": empty, "segment-3.new": empty[:500], "segment-1.index": empty[:100]}
        with tempfile.TemporaryDirectory() as directory:
            for name, content in files.items():
                pathlib.Path(directory, name).write_bytes(content)
            self.assertEqual({"files": 2600, "spare": 1500}, sizes_in(pathlib.Path(directory)))

    def test_an_hour_that_reaps_too_little_is_found(self):
        self.assertEqual([], growth.hours_without_reaping(self.samples(), 1, "n", 3))
        self.assertEqual([3], growth.hours_without_reaping(self.samples(deadKeys=50), 1, "n", 3))
        self.assertFalse(self.judge(self.samples(deadKeys=50)))

    def test_an_unfinished_hour_is_not_compared(self):
        self.assertEqual([], self.problems(self.samples(memory=200), whole_hours=2))

    def test_an_hour_without_a_compaction_shows_nothing(self):
        self.assertIn("no sample of its files", self.problems(self.samples(has_compacted=False))[0])

    def test_each_broken_condition_fails_the_soak(self):
        self.assertTrue(self.judge(self.samples()))
        self.assertFalse(self.judge(self.samples(), has_ended=False))
        self.assertFalse(self.judge(self.samples(memory=200)))
        for condition in set(Condition) - {Condition.GROWTH}:
            self.assertFalse(self.judge(self.samples(), finding=condition))
