using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Telemetry;
using AkkaKv.Node.Events;
using AkkaKv.Node.Traffic;
using AkkaKv.Serving.Metrics;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Server.Tests.Overview;

public sealed class TrafficTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Requests_are_measured_only_while_the_figures_are_read()
    {
        (var meter, var requests) = (new TrafficMeter(_clock), new RequestMetrics());
        for (int visit = 0; visit < 2; visit++)
        {
            (requests.IsEnabled, meter.Keys).ShouldBe((false, null));
            meter.Read(requests, gossipSent: 10).ShouldBeNull();
            requests.Start("http", "get").Stop(failure: null);
            requests.Start("http", "put").Stop(RequestFailure.Cancelled);
            _clock.Advance(2 * Second);

            MemberLoad load = meter.Read(requests, gossipSent: 16)!.Load;
            (load.RequestsPerSecond, load.ErrorsPerSecond, load.GossipPerSecond).ShouldBe((1, 0.5, 3));
            meter.Read(requests, gossipSent: 16)!.Load.ShouldBe(load);
            _clock.Advance(TrafficMeter.IdleMax - Second);
            requests.IsEnabled.ShouldBeTrue();
            _clock.Advance(Second);
        }
    }

    [Fact]
    public void The_percentiles_of_two_members_are_those_of_all_their_requests()
    {
        for (int seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            long[] ticks = [.. Enumerable.Range(0, 999).Select(_ => (long)Math.Pow(10, 1 + (8 * random.NextDouble()))).Order()];
            (var fast, var slow) = (new RequestTally(), new RequestTally());
            foreach ((int index, long one) in ticks.Index())
                (index < 900 ? fast : slow).Add("http", "get", new TimeSpan(one), hasFailed: false);

            OperationLoad load = RequestTally.Sum("http", "get", [.. fast.RatesIn(Second), .. slow.RatesIn(Second)]);

            foreach ((double millis, int rank) in new[] { (load.P50Millis, 499), (load.P95Millis, 949), (load.P99Millis, 989) })
                (millis / new TimeSpan(ticks[rank]).TotalMilliseconds).ShouldBe(1, tolerance: 0.07, $"seed {seed}");
        }
    }

    [Fact]
    public void Hot_keys_and_a_single_large_value_are_found_among_many_cold_keys()
    {
        var keys = new KeyTally(new Random(1), _clock);
        for (int request = 0; request < 200_000; request++)
            keys.Add(KeyOf((request % 10) switch { < 3 => "hot", 3 => "warm", _ => $"{request}" }), request == 199_999 ? 5000 : 10);

        KeyLoad[] found = keys.Take(Second);

        found.Select(key => (key.Key, key.Bytes)).ShouldBe([("hot", 10), ("warm", 10), ("199999", 5000)]);
        found[0].PerSecond.ShouldBe(60_000, tolerance: 15_000);
    }

    [Fact]
    public void The_largest_keys_stay_until_they_are_deleted_or_old()
    {
        var keys = new KeyTally(new Random(1), _clock);
        for (int size = 2000; size <= 2020; size++)
            keys.Add(KeyOf($"{size}"), size);
        keys.Add(KeyOf("2020"), bytes: 0);
        keys.Take(Second);

        keys.Take(Second).Select(key => (int)key.Bytes).Order().ShouldBe(Enumerable.Range(2011, 9));
        _clock.Advance(TimeSpan.FromMinutes(6));
        keys.Take(Second).ShouldBeEmpty();
    }

    [Fact]
    public void Only_the_last_events_are_kept_and_never_a_token()
    {
        var events = new RecentEvents(_clock);
        for (int number = 0; number <= RecentEvents.EventsMax; number++)
            events.Add(new NodeEvent(NodeEventId.Compacted, NodeEventLevel.Information, $"{number}"));
        events.Add(new NodeEvent(NodeEventId.Audited, NodeEventLevel.Warning, "secret"));

        events.Of("a").Select(one => one.Text).ShouldBe(Enumerable.Range(1, RecentEvents.EventsMax).Select(number => $"{number}"));
    }

    private static EntryKey KeyOf(string name) => EntryKey.FromText("b", name);
}
