using AkkaKv.Node.Overview;
using AkkaKv.Serving.Metrics;
using AkkaKv.Serving.Overview;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Server.Tests.Overview;

public sealed class LoadRecorderTests
{
    [Fact]
    public void The_history_adds_up_the_last_minutes_of_all_members()
    {
        (var clock, var requests) = (new FakeTimeProvider(), new RequestMetrics());
        var recorder = new LoadRecorder(requests, clock);
        for (int perSecond = 1; perSecond <= 100; perSecond++)
        {
            for (int request = 0; request < perSecond * LoadRecorder.Interval.TotalSeconds; request++)
                requests.Record("http", "get", TimeSpan.FromMilliseconds(2), failure: null);
            clock.Advance(LoadRecorder.Interval);
            recorder.Record(gossipSent: 10 * perSecond, members: []);
        }

        var members = new Dictionary<string, IReadOnlyList<MemberPast>> { ["a"] = recorder.Read(), ["b"] = recorder.Read(), ["down"] = [] };
        IReadOnlyList<LoadSample> samples = LoadRecorder.Merge(members, "a", clock.GetUtcNow()).Samples;

        samples.Select(one => one.Requests).ShouldBe(Enumerable.Range(41, LoadRecorder.SamplesMax).Select(rate => 2.0 * rate));
        samples[^1].Operations.ShouldHaveSingleItem().P99Millis.ShouldBe(2, tolerance: 0.2);
        samples[^1].Gossip["b"].ShouldBe(2);
    }
}
