using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Stores;
using AkkaKv.Storage.Log;

namespace AkkaKv.Node.Services;

/// <summary>Names the settings that weaken a guarantee. It asks the policy that requests follow, so the two cannot disagree.</summary>
internal sealed class GuaranteeReport(NodePlan plan, RingSnapshot ring)
{
    // Represents the buckets without settings of their own.
    private const string Others = "";
    private const int NamesMax = 10;

    private readonly GatewayOptions _settings = plan.Actors.CompleteGateway().With(ring.Buckets);

    public string Rule => _settings.WithoutMajorityOf(Others) is { } chosen ? EnumText.Of(chosen) : "default";

    /// <summary>One text for each cause. Its first sentence names the buckets, and the second the consequence.</summary>
    public IEnumerable<string> Weakened()
    {
        IEnumerable<string> buckets = _settings.NamedBuckets.Where(static name => !StrongNames.IsStrong(name)).Append(Others);
        var causes = buckets.Distinct().Order(StringComparer.Ordinal)
            .SelectMany(bucket => OfCommands(bucket).Concat(OfPlainRequests(bucket)), static (bucket, text) => (bucket, text))
            .GroupBy(static one => one.text, static one => one.bucket);
        foreach (IGrouping<string, string> cause in causes)
            yield return $"In {NamesOf([.. cause])}, {cause.Key}";
        if (plan.Store.Durability != Durability.Always)
            yield return "In all buckets, Store:Durability is not 'always'. A power cut can lose the last acknowledged writes.";
    }

    private static string NamesOf(string[] buckets) => buckets switch
    {
        [Others, ..] => "all buckets that set nothing else",
        [var only] => $"the bucket {only}",
        { Length: > NamesMax } => $"the buckets {string.Join(", ", buckets[..NamesMax])} and {buckets.Length - NamesMax} more",
        _ => $"the buckets {string.Join(", ", buckets)}",
    };

    private IEnumerable<string> OfCommands(string bucket)
    {
        if (!plan.TakesCommands || ring.MembersInOrder.Count == 1 || (bucket != Others && !RedisDatabases.TakesCommands(bucket)))
            yield break;
        Quorum quorum = CommandQuorums.OfCommand(_settings, ring, bucket, RequestOptions.Default);
        OrderPolicy policy = OrderPolicy.Of(_settings, ring, bucket, RequestOptions.Default);
        if (_settings.DefaultsOf(bucket).N > quorum.N)
        {
            yield return $"only {quorum.N} of the owners vote on commands. A command needs {quorum.W} of them, and "
                + "the further owners get its result after the reply.";
        }

        if (policy.Writes == OrderNeed.UnlessMerging)
        {
            string cause = _settings.WithoutMajorityOf(bucket) is not null ? "the rule is 'accept'"
                : _settings.CommandsNeedMajority ? "W is 1"
                : "Node:CommandsNeedMajority is false";
            yield return $"SET, DEL and the commands that merge run without a majority, because {cause}. "
                + "A split can lose an acknowledged command of Redis or memcached, and GET can be outdated.";
        }
        else if (policy is { Writes: OrderNeed.Required, Reads: OrderNeed.Optional })
        {
            yield return "R is 1. In a split, GET can return a write that is later undone.";
        }
    }

    private IEnumerable<string> OfPlainRequests(string bucket)
    {
        Quorum quorum = _settings.QuorumOf(bucket, RequestOptions.Default, ring.ReplicaCount);
        BucketDefaults own = _settings.DefaultsOf(bucket);
        if (quorum.W == 1 && ring.ReplicaCount > 1)
            yield return "W is 1. The loss of one disk can lose an acknowledged put.";
        if (!quorum.Overlapping)
            yield return "R + W does not exceed N. A read can miss an acknowledged write.";
        if (ring.HasFarLinks && (quorum.Named.R == Quorums.Local || quorum.Named.W == Quorums.Local) && quorum.Named.W != Quorums.Each)
            yield return "R or W is local. A read can miss a write that another datacenter has acknowledged.";
        if (own.LastWriteWins)
            yield return "the last write wins. A put replaces concurrent values that no client has read.";
    }
}
