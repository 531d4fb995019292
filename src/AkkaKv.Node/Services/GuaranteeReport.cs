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
    private const string Loses = "can lose an acknowledged command of Redis or memcached";

    private readonly GatewayOptions _settings = plan.Actors.CompleteGateway().With(ring.Buckets);

    public string Rule => _settings.WithoutMajorityOf(Others) is { } chosen ? EnumText.Of(chosen) : IsNewCluster ? "default" : "accept";

    /// <summary>The cluster accepts commands without a majority only because it is older than the rule that refuses them.</summary>
    public bool LacksChoice => !IsNewCluster && plan.CommandBuckets.Any(bucket => _settings.WithoutMajorityOf(bucket) is null);

    private bool AwaitsFounders => _settings.ExpectsOrder && !ring.HasPrimaries;

    private bool IsNewCluster => ring.Buckets.MajorityRule == MajorityRule.Default || AwaitsFounders;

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
        if (plan.CommandBuckets.Count == 0 || ring.MembersInOrder.Count == 1 || (bucket != Others && !RedisDatabases.TakesCommands(bucket)))
            yield break;
        Quorum quorum = RefusingQuorums.OfCommand(_settings, ring, bucket, RequestOptions.Default);
        OrderPolicy policy = OrderPolicy.Of(_settings, ring, bucket, quorum);
        if (_settings.DefaultsOf(bucket).N > quorum.N)
        {
            yield return $"only {quorum.N} of the owners vote on commands, because of 'refuse'. A command needs {quorum.W} of them, and "
                + "the further owners get its result after the reply.";
        }

        if (policy.Writes == OrderNeed.None)
        {
            string cause = AwaitsFounders ? "until all founders have met"
                : quorum.N != ring.ReplicaCount ? $"with its own N of {quorum.N}"
                : $"at format level {(int)ring.Formats}";
            yield return $"commands have no primary {cause}. A fault {Loses}, or leave a transaction half done.";
        }
        else if (policy.Writes == OrderNeed.Optional)
        {
            string cause = quorum.W == 1 && quorum.N > 1 ? "W is 1" : "Node:CommandsNeedMajority is false";
            yield return $"commands run without a majority, because {cause}. A split {Loses}, or leave a transaction half done.";
        }
        else if (_settings.WithoutMajorityOf(bucket) == WithoutMajority.Accept)
        {
            yield return $"the rule for commands without a majority is 'accept'. A split {Loses}, and GET can be outdated.";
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
        if (quorum.N != ring.ReplicaCount)
            yield return $"N is {quorum.N}, unlike the cluster's. Two conditional writes by HTTP can both succeed, and make siblings.";
        Quorum ordered = RefusingQuorums.OfCommand(_settings, ring, bucket, RequestOptions.Default);
        if (!RemovalPolicy.AllowsPrimary(quorum, ordered, ring))
            yield return "N or W keeps a pop from the primary. Two clients can pop the same element while an owner is slow.";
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
