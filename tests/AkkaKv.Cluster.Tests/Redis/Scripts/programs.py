"""Runs Python's programs for Redis with their default settings. The arguments are the ports of the nodes."""

import operator
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import redis
import rq
from celery import Celery, chord
from celery.contrib.testing.worker import start_worker
from django.conf import settings
from django.core.cache import caches

URLS = [f"redis://127.0.0.1:{port}/0" for port in sys.argv[1:]]
ROUNDS = 20


def expect(found: object, expected: object) -> None:
    if found != expected:
        message = f"found {found}, expected {expected}"
        raise AssertionError(message)


def on_all_nodes(step: Callable[[str], object]) -> None:
    with ThreadPoolExecutor(len(URLS)) as threads:
        list(threads.map(step, URLS * ROUNDS))


def django_cache() -> None:
    settings.configure(CACHES={url: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url} for url in URLS})
    caches[URLS[0]].set_many({"visits": 0, "name": "Ada"})
    on_all_nodes(lambda url: caches[url].incr("visits"))
    expect(caches[URLS[-1]].get_many(["visits", "name"]), {"visits": ROUNDS * len(URLS), "name": "Ada"})


def pipeline() -> None:
    on_all_nodes(lambda url: expect(sum(redis.from_url(url).pipeline().incr("credit").decr("debit").execute()), 0))


def lock() -> None:
    def increment(url: str) -> None:
        client = redis.from_url(url)
        with client.lock("lock", timeout=30) as held:
            held.extend(5)
            client.set("guarded", int(client.get("guarded") or 0) + 1)

    on_all_nodes(increment)
    expect(int(redis.from_url(URLS[0]).get("guarded")), ROUNDS * len(URLS))


def rq_jobs() -> None:
    queue = rq.Queue(connection=redis.from_url(URLS[0]))
    jobs = [queue.enqueue(operator.mul, number, 2) for number in range(ROUNDS)]
    last = queue.enqueue(operator.neg, 1, depends_on=jobs[-1])
    rq.Worker(["default"], connection=redis.from_url(URLS[-1])).work(burst=True, logging_level="WARNING")
    expect([job.return_value() for job in [*jobs, last]], [*range(0, 2 * ROUNDS, 2), -1])


def celery_tasks() -> None:
    app = Celery(broker=URLS[0], backend=URLS[-1])

    @app.task
    def total(numbers: list[int]) -> int:
        return sum(numbers)

    with start_worker(app, perform_ping_check=False):
        expect(chord(total.s([number, 1]) for number in range(ROUNDS))(total.s()).get(timeout=30), sum(range(ROUNDS + 1)))


for program in (pipeline, lock, rq_jobs, celery_tasks, django_cache):
    program()
    print(program.__name__, "works", flush=True)
