using AkkaKv.Api;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Tests.Transactions;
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
        for (int id = 0; id < 200; id++)
            _world.Execute(0, Put("a"), $"{id}");
    }

    [Theory]
    [InlineData("request")]
    [InlineData("command")]
    [InlineData("transaction")]
    public void A_write_forgets_ids_by_the_time_that_passes_and_not_by_a_leap(string kind)
    {
        _world.WallNow += TimeSpan.FromHours(1);
        _world.Advance(TimeSpan.FromSeconds(10));
        Write(kind);
        KnowsFirstId().ShouldBeTrue();

        _world.Advance(StrongRequest.IdLifetime);
        Write(kind);
        KnowsFirstId().ShouldBeFalse();
    }

    [Fact]
    public void A_request_from_a_node_that_has_leapt_before_the_proposer_forgets_no_id()
    {
        var sent = _world.Trace.Last(static one => one.Message is RegisterRequest);
        var call = (RegisterRequest)sent.Message;
        call = call with { Request = call.Request with { Id = "new" }, NowMillis = call.NowMillis + TimeSpan.MillisecondsPerHour };

        _world.Wait<RegisterResponse>(_world.Ask(sent.To, caller => call with { ReplyTo = caller })).Result.IsSuccess.ShouldBeTrue();

        KnowsFirstId().ShouldBeTrue();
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
