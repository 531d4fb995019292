using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class RecordedIdTests
{
    private readonly TestWorld _world = OrderWorld.Of(3);
    private ulong _attempts;

    public RecordedIdTests()
    {
        _world.ClockOf = _ => _world.WallNow + _world.Now;
        _world.Advance(TimeSpan.FromSeconds(2));
        for (int id = 0; id < 130; id++)
            _world.Execute(0, Put("a"), $"{id}");
    }

    [Theory]
    [InlineData("request", 0)]
    [InlineData("command", 0)]
    [InlineData("transaction", 0)]
    [InlineData("request", 300)]
    [InlineData("command", 300)]
    public void A_write_forgets_ids_by_the_time_that_passes_and_not_by_a_leap(string kind, int furtherIds)
    {
        // These move the first id to the tree.
        for (int id = 0; id < furtherIds; id++)
            _world.Execute(0, Put("a"), $"further {id}");
        _world.WallNow += TimeSpan.FromHours(1);
        _world.Advance(TimeSpan.FromSeconds(10));
        Write(kind);
        KnowsFirstId().ShouldBeTrue();

        _world.Advance(StrongRequest.IdLifetime);
        Write(kind);
        KnowsFirstId().ShouldBeFalse();
    }

    [Fact]
    public void A_request_from_a_node_that_has_leapt_before_the_leader_forgets_no_id()
    {
        int leapt = _world.Ranked()[1];
        _world.ClockOf = node => _world.WallNow + _world.Now + TimeSpan.FromHours(node == _world.Nodes[leapt] ? 1 : 0);

        _world.Execute(leapt, Put("a"), "new").IsSuccess.ShouldBeTrue();

        KnowsFirstId().ShouldBeTrue();
    }

    [Fact]
    public void A_key_remembers_more_ids_than_its_head_lists_also_after_it_was_deleted_or_has_expired()
    {
        for (int id = 130; id < 6000; id++)
            _world.Execute(id % 3, Put("a"), $"{id:D30}").Value.Succeeded.ShouldBeTrue();
        KnowsFirstId().ShouldBeTrue();

        _world.Execute(0, Put("b") with { ExpiresAt = _world.WallNow + _world.Now + TimeSpan.FromSeconds(1) });
        _world.Advance(TimeSpan.FromSeconds(2));
        KnowsFirstId().ShouldBeTrue();

        foreach (string command in new[] { "sadd key a", "del key" })
            _world.Await(_world.Start(0, Step(StepKind.Put), OrderWorld.CommandOf(command))).Value.Succeeded.ShouldBeTrue();
        KnowsFirstId().ShouldBeTrue();
        _world.Execute(2, Put("a"), "0").Value.Succeeded.ShouldBeTrue();
        _world.Read(1).ShouldBe("");
    }

    [Fact]
    public void Ids_move_to_the_tree_and_add_no_key()
    {
        var call = new RegisterRequest(StoreKey.Of(Bucket, "key"u8), new(Bucket, [Put("a")]), _world.WallNow.ToUnixTimeMilliseconds(), false);
        RegisterContent content = RegisterContent.Empty with
        {
            Ids = [.. Enumerable.Range(0, 300).Select(id => new RecordedId($"{id}", (ulong)id, call.NowMillis, new byte[id % 3]))],
        };

        RegisterContent after = RecordedIds.Move(content, call, recent: default, new(OrderBallot.Writer, 1));

        (after.Tree.Entries.Count == 0, after.Tree.HasKeys).ShouldBe((false, false));
        content.Ids.ShouldAllBe(id => after.IdOf(id.Id)!.StepsHash == id.StepsHash && after.IdOf(id.Id)!.Result.Length == id.Result.Length);
    }

    private bool KnowsFirstId() =>
        _world.Execute(1, Put("other"), "0") switch
        {
            { Error.Detail: var detail } when detail.Contains("other steps", StringComparison.Ordinal) => true,
            var result => !result.Value.Succeeded,
        };

    private void Write(string kind)
    {
        if (kind == "transaction")
            new TestTransaction(_world, _world.Nodes[0], Bucket, ++_attempts).Commit("set key b", "set other b");
        else if (kind == "command")
            _world.Await(_world.Start(0, Step(StepKind.Put), OrderWorld.CommandOf("set key b"))).Value.Succeeded.ShouldBeTrue();
        else
            _world.Execute(0, Put("b")).Value.Succeeded.ShouldBeTrue();
    }
}
