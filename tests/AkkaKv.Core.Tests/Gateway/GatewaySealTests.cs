using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class GatewaySealTests
{
    private static readonly StoreKey Key = StoreKey.Of("b", "key"u8);
    private static readonly VersionVector Seen = VersionVector.Of(new Dot(1, 5));
    private static readonly RingTopology Before = new(2, 8, 1, [new RingMember(new NodeId("a"))]) { IsFounded = true };
    private static readonly RingTopology After = Before with { Epoch = 3, Secret = new ClusterSecret(1, 2) };

    // The last release seals in this way, and so can any client.
    private static CausalContext Provisional => new ContextSeal("name"u8).Seal(Key, Seen);

    [Fact]
    public void A_new_cluster_and_a_restarted_node_refuse_a_context_that_a_client_can_make()
    {
        ErrorOf(SealAfter(Before with { IsFounded = false }, After), Provisional).ShouldBe(KvErrorCode.PreconditionFailed);
        ErrorOf(SealAfter(After), Provisional).ShouldBe(KvErrorCode.PreconditionFailed);
        ErrorOf(SealAfter(After), SealAfter(After with { Secret = new(1, 3) }).Current.Seal(Key, Seen)).ShouldBe(KvErrorCode.InvalidContext);
    }

    [Fact]
    public void A_context_from_before_the_upgrade_is_valid_for_an_hour()
    {
        SealAfter(Before).Current.Seal(Key, Seen).ShouldBe(Provisional);
        GatewaySeal seal = SealAfter(Before, After);
        CausalContext agreed = seal.Current.Seal(Key, Seen);

        seal.EndGraceIfDue(GatewaySeal.Grace / 2);
        (ErrorOf(seal, Provisional), ErrorOf(seal, agreed)).ShouldBe((null, null));
        seal.EndGraceIfDue(GatewaySeal.Grace);
        (ErrorOf(seal, Provisional), ErrorOf(seal, agreed)).ShouldBe((KvErrorCode.PreconditionFailed, null));
    }

    [Fact]
    public void A_node_that_lags_behind_asks_the_client_to_retry() =>
        ErrorOf(SealAfter(Before), SealAfter(After).Current.Seal(Key, Seen)).ShouldBe(KvErrorCode.NotReady);

    [Fact]
    public void The_context_of_an_update_replaces_nothing_under_the_new_secret_either() =>
        ContextSeal.IsOnlyForUpdates(SealAfter(After).Current.Seal(Key, Seen, onlyForUpdates: true)).ShouldBeTrue();

    [Fact]
    public void A_secret_of_the_settings_stays_in_use()
    {
        var seal = new GatewaySeal(new GatewayOptions { ContextSecret = "name"u8.ToArray(), Places = [] });
        seal.Adopt(After, TimeSpan.Zero);
        seal.Current.Seal(Key, Seen).ShouldBe(Provisional);
    }

    private static GatewaySeal SealAfter(params RingTopology[] rings)
    {
        var seal = new GatewaySeal(new GatewayOptions { ContextSecret = "name"u8.ToArray(), IsSecretProvisional = true, Places = [] });
        Array.ForEach(rings, ring => seal.Adopt(ring, TimeSpan.Zero));
        return seal;
    }

    private static KvErrorCode? ErrorOf(GatewaySeal seal, CausalContext context)
    {
        bool isOpen = seal.Current.TryOpen(Key, context, out VersionVector vector, out KvError? error);
        vector.ShouldBe(isOpen ? Seen : VersionVector.Empty);
        return error?.Code;
    }
}
