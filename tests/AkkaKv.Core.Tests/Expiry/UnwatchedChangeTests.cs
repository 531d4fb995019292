using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Expiry;

/// <summary>The reports of one owner, by which the caches of Redis clients drop a key that no client has written.</summary>
public sealed class UnwatchedChangeTests
{
    private readonly TestWorld _world = new(expiryInterval: TimeSpan.FromSeconds(1), votes: true);
    private bool _isWanted;

    public UnwatchedChangeTests()
    {
        _world.ClockOf = _ => DateTimeOffset.UnixEpoch.AddYears(60) + _world.Now;
        _world.Adopt(_world.Topology with { Epoch = 2 });
        _world.Advance(TimeSpan.FromSeconds(10));
    }

    // The larger hashes have pages, which know only their first expiry.
    public static TheoryData<string, int> Hashes => new() { { "db0", 1 }, { "db0", 200 }, { "strong:db16", 1 }, { "strong:db16", 200 } };

    private NodeId Reporter => _world.Nodes[1];

    [Theory]
    [MemberData(nameof(Hashes))]
    public void Each_expiry_of_a_field_is_reported_at_its_time(string bucket, int fields)
    {
        _isWanted = true;
        AddHash(bucket, fields, 3, 6, 20, 50, 200);

        ReportsDuring(2.9).ShouldBeEmpty();
        foreach (int seconds in new[] { 3, 14, 30, 150 })
        {
            ReportsDuring(0.3).ShouldBe(["k"], $"{seconds} s before the next expiry");
            ReportsDuring(seconds - 0.3);
        }

        ReportsDuring(0.3).ShouldBe(["k"]);
    }

    [Theory]
    [MemberData(nameof(Hashes))]
    public void An_expiry_after_an_unreported_one_is_reported(string bucket, int fields)
    {
        AddHash(bucket, fields, 2, 15);
        ReportsDuring(13).ShouldBeEmpty();

        _isWanted = true;
        ReportsDuring(1.9);

        ReportsDuring(0.3).ShouldBe(["k"]);
    }

    [Theory]
    [InlineData("set k v px 1")]
    [InlineData("hset k a 1 b 2;hpexpire k 1 fields 1 a")]
    public void A_strong_value_is_reported_although_a_read_has_removed_it_before_its_examination(string lines)
    {
        _isWanted = true;
        ReportsDuring(1);
        Array.ForEach(lines.Split(';'), line => Execute("strong:db16", line));
        _world.Trace.Clear();
        _world.Advance(TimeSpan.FromMilliseconds(2));

        Execute("strong:db16", "exists k");

        Reports().ShouldBe(["k"]);
    }

    [Fact]
    public void A_write_that_reaches_an_owner_late_is_reported_then()
    {
        _isWanted = true;
        _world.Split(Reporter);
        _world.Put(_world.Nodes[0], OrderWorld.Key, "late").Error.ShouldBeNull();
        ReportsDuring(5).ShouldBeEmpty();

        _world.Loses = (_, _, _) => false;
        Array.ForEach([_world.Nodes[0], _world.Nodes[2]], node => _world.Connect(node, Reporter));

        Reports().ShouldBe(["k"]);
    }

    private void AddHash(string bucket, int fields, params int[] lifetimeSeconds)
    {
        Execute(bucket, $"hset k {string.Join(' ', Enumerable.Range(0, fields).Select(field => $"lasting{field} {new string('v', 1000)}"))}");
        foreach (int seconds in lifetimeSeconds)
        {
            Execute(bucket, $"hset k f{seconds} v");
            Execute(bucket, $"hexpire k {seconds} fields 1 f{seconds}").ShouldBe("1");
        }
    }

    private string Execute(string bucket, string line) => new TestTransaction(_world, _world.Nodes[0], bucket, _world.Random.NextUInt64()).Execute(line);

    private string[] ReportsDuring(double seconds)
    {
        _world.Trace.Clear();
        for (; seconds > 0; seconds--)
        {
            for (ulong partition = 0; _isWanted && partition < (ulong)_world.Ring.Partitions; partition++)
            {
                _world.Post(new Address(Reporter, ActorRole.Replica, partition), new UnwatchedChangesWanted());
                _world.Post(new Address(Reporter, ActorRole.Expiry, partition), new ExpiriesWanted());
            }

            _world.Advance(TimeSpan.FromSeconds(Math.Min(1, seconds)));
        }

        return Reports();
    }

    private string[] Reports() => [.. _world.Trace.Select(one => one.Message).OfType<UnwatchedChange>()
        .Select(one => System.Text.Encoding.UTF8.GetString(one.Key!.Name.Span)).Distinct()];
}
