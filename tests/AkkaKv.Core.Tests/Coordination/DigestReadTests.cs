using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Harness.ReadResults;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class DigestReadTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "alice");
    private static readonly StoreKey Stored = StoreKey.Of("carts", "alice"u8);
    private static readonly string Old = new('o', 2000);
    private static readonly string New = new('n', 2000);

    // Every read asks all owners, so that the messages do not depend on a draw.
    private readonly TestWorld _world =
        new(nodes: 5, gateway: new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], ReadsAskAllOneIn = 1 });

    private NodeId[] Owners => _world.OwnersOf(Key);

    private NodeId Stranger => _world.Nodes.Except(Owners).First();

    private IEnumerable<NodeId> SendersOfObjects =>
        _world.Trace.Where(sent => sent.Message is ReplicaReadResponse { Object.IsEmpty: false }).Select(sent => sent.From.Node);

    [Fact]
    public void A_large_value_does_not_cross_the_network_when_an_owner_coordinates()
    {
        _world.Put(Owners[0], Key, New);

        EntrySnapshot read = _world.Get(Owners[1], Key, new RequestOptions(R: 3)).Value;

        Values(read).ShouldBe([New]);
        read.Quorum!.Got.ShouldBe(3);
        SendersOfObjects.ShouldBe([Owners[1]]);
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Fact]
    public void Every_owner_sends_a_small_value()
    {
        _world.Put(Owners[0], Key, "milk");
        _world.Get(Stranger, Key);
        SendersOfObjects.ShouldBe(Owners, ignoreOrder: true);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_owner_with_another_digest_sends_its_object_and_the_stale_one_is_repaired(int stale)
    {
        CausalContext? context = _world.Put(Owners[0], Key, Old).Value.Context;
        ReadOnlyMemory<byte> old = _world.Stores[Owners[stale]].Object(Stored);
        _world.Put(Owners[0], Key, New, context);
        byte[] current = _world.Stores[Owners[stale]].Object(Stored).ToArray();
        _world.Stores[Owners[stale]].Set(Stored, old);

        Values(_world.Get(Stranger, Key)).ShouldBe([New]);

        _world.Stores[Owners[stale]].Object(Stored).ToArray().ShouldBe(current);
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Fact]
    public void A_first_owner_without_the_key_does_not_hide_it()
    {
        _world.Put(Owners[0], Key, New);
        _world.Stores[Owners[0]].Set(Stored, default);
        Values(_world.Get(Owners[0], Key, new RequestOptions(R: 1))).ShouldBe([New]);
    }

    [Fact]
    public void When_the_first_owner_is_late_the_others_send_their_objects_and_no_fallback_is_asked()
    {
        _world.Put(Owners[0], Key, New);
        ulong call = AskWithSilentFirstOwner(RequestOptions.Default);
        _world.Reply<GetResponse>(call).ShouldBeNull();

        _world.Advance(LatenessOptions.Default.Initial);

        Values(_world.Reply<GetResponse>(call)!.Result).ShouldBe([New]);
        _world.Trace.ShouldNotContain(sent => sent.Message is HintReadRequest);
    }

    [Fact]
    public void A_read_without_time_for_a_second_round_asks_for_no_digests()
    {
        _world.Put(Owners[0], Key, New);
        ulong call = AskWithSilentFirstOwner(new RequestOptions(Timeout: LatenessOptions.Default.Initial));
        Values(_world.Reply<GetResponse>(call)!.Result).ShouldBe([New]);
    }

    [Fact]
    public void A_duplicated_digest_counts_once()
    {
        _world.Put(Owners[0], Key, New);
        _world.Loses = (_, to, message) => message is ReplicaReadRequest && to.Node == Owners[2];
        ulong call = _world.Ask(Owners[0], caller => new GatewayGetRequest(Key, new RequestOptions(R: 3), caller));
        var digest = _world.Trace.Single(sent => sent.Message is ReplicaReadResponse { Digest: not null });

        _world.Post(digest.To, digest.Message);
        _world.Run();

        _world.Reply<GetResponse>(call).ShouldBeNull();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void An_owner_that_was_just_asked_for_its_object_is_not_late(int quorum, bool firstOwnerHasOld)
    {
        CausalContext? context = _world.Put(Owners[0], Key, Old).Value.Context;
        ReadOnlyMemory<byte> old = _world.Stores[Owners[0]].Object(Stored);
        _world.Put(Owners[0], Key, New, context);
        _world.Stores[Owners[0]].Set(Stored, firstOwnerHasOld ? old : default);
        var held = HoldRequestsForObjects(Owners[1], Owners[2]);
        ulong call = _world.Ask(Owners[0], caller => new GatewayGetRequest(Key, new RequestOptions(R: quorum), caller));

        _world.Advance(LatenessOptions.Default.Initial);
        Release(held[0]);

        Values(_world.Reply<GetResponse>(call)!.Result).ShouldBe([New]);
    }

    [Fact]
    public void A_digest_still_counts_when_the_late_object_arrives_before_that_of_its_sender()
    {
        _world.Put(Owners[0], Key, New);
        var held = HoldRequestsForObjects(Owners);
        ulong call = _world.Ask(Stranger, caller => new GatewayGetRequest(Key, new RequestOptions(R: 3, Mode: QuorumMode.Strict), caller));
        _world.Advance(LatenessOptions.Default.Initial);

        Release(held[0]);

        _world.Reply<GetResponse>(call)!.Result.Value.Quorum!.Got.ShouldBe(3);
    }

    [Fact]
    public void A_fallback_replaces_a_late_first_owner_while_another_owner_is_asked_again()
    {
        _world.Put(Owners[0], Key, New);
        _world.Disconnect(Stranger, Owners[2]);
        ulong call = AskWithSilentFirstOwner(RequestOptions.Default);

        _world.Advance(LatenessOptions.Default.Initial);

        Values(_world.Reply<GetResponse>(call)!.Result).ShouldBe([New]);
    }

    private List<(Address To, Message Request)> HoldRequestsForObjects(params NodeId[] owners)
    {
        var held = new List<(Address, Message)>();
        _world.Loses = (_, to, message) =>
        {
            bool holds = message is ReplicaReadRequest { DigestAboveBytes: 0 } && owners.Contains(to.Node);
            if (holds)
                held.Add((to, message));
            return holds;
        };
        return held;
    }

    private void Release((Address To, Message Request) held)
    {
        _world.Loses = (_, _, _) => false;
        _world.Post(held.To, held.Request);
        _world.Run();
    }

    private ulong AskWithSilentFirstOwner(RequestOptions options)
    {
        _world.Loses = (_, to, message) => message is ReplicaReadRequest && to.Node == Owners[0];
        return _world.Ask(Stranger, caller => new GatewayGetRequest(Key, options, caller));
    }
}
