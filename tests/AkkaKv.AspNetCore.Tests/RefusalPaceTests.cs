using AkkaKv.Api;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public class RefusalPaceTests
{
    [Fact]
    public void Only_a_flood_of_refused_bodies_makes_connections_pause_and_never_for_longer_than_Retry_After()
    {
        var clock = new FakeTimeProvider();
        var pace = new RefusalPace(RequestGate.Of(new FakeAkkaKv()), clock);

        double[] pauses = [.. Enumerable.Range(0, 6).Select(_ => pace.PauseAfter(4 << 20).TotalSeconds)];

        pauses.ShouldBe([0, 0, 0.5, 1, 1, 1]);
        clock.Advance(TimeSpan.FromSeconds(2));
        pace.PauseAfter(8 << 20).ShouldBe(TimeSpan.Zero);
    }

    [Theory]
    [InlineData("requests", false)]
    [InlineData("requests", true)]
    [InlineData("bytes", false)]
    [InlineData("replicas", false)]
    [InlineData("replicas", true)]
    public async Task Large_bodies_are_paced_whichever_limit_refuses_them(string limit, bool isChunked)
    {
        const int bytes = 3 << 20;
        var limits = new KvLimits(64, bytes);
        var node = new FakeAkkaKv
        {
            Limits = limit switch
            {
                "requests" => limits with { RequestsInFlightMax = 0 },
                "bytes" => limits with { RequestBytesInFlightMax = 1 },
                _ => limits,
            },
            Error = ReplicaErrors.Busy("node-1"),
        };
        var clock = new PauseCounter();
        await using var server = await TestServer.StartAsync(node: node, clock: clock);

        // The third and the fourth exceed the burst of 8 MiB.
        (string, string)[] headers = isChunked ? [("Transfer-Encoding", "chunked")] : [];
        for (int i = 0; i < 4; i++)
            await (await server.PutAsync("/kv/b/k", new string('v', bytes), headers)).ProblemAsync(429, "busy");

        // A chunked body is known to be small only once it was read.
        await (await server.PutAsync("/kv/b/k", "small", limit == "requests" ? [] : headers)).ProblemAsync(429, "busy");
        await server.StopAsync();
        clock.Pauses.ShouldBe(2);
    }

    /// <summary>Never advances, and ends each pause at once.</summary>
    private sealed class PauseCounter : TimeProvider
    {
        private int _pauses;

        public int Pauses => Volatile.Read(ref _pauses);

        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (state is not Task)
                return base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _pauses);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
