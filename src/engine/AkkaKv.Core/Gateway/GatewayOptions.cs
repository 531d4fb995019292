using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>The addresses of a member, for display and for the other nodes' hosts.</summary>
/// <param name="Endpoint">The address of the peer protocol, <c>host:port</c>.</param>
/// <param name="HttpEndpoint">The URL of the HTTP facade; null when it has none.</param>
public sealed record MemberPlace(NodeId Node, string Endpoint, string? HttpEndpoint);

/// <summary>Limits and defaults of requests.</summary>
public sealed record GatewayOptions
{
    private static readonly BucketDefaults NoBucket = new();

    public KvLimits Limits { get; init; } = new();

    public QuorumDefaults Quorum { get; init; } = new();

    /// <summary>The defaults of single buckets, by bucket name.</summary>
    public IReadOnlyDictionary<string, BucketDefaults> Buckets { get; init; } =
        new Dictionary<string, BucketDefaults>(StringComparer.Ordinal);

    /// <summary>The timeout of a request that sets none. Default 2 s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// One read in this many asks all owners at once, so that read repair also reaches replicas that no read needs; 1 means
    /// every read. Default 10: frequently read keys are repaired within seconds, at a twentieth of the cost of always asking
    /// all owners.
    /// </summary>
    public int ReadsAskAllOneIn { get; init; } = 10;

    /// <summary>
    /// A read gets a larger object from one owner and its digest from the others; 0 for no digests. Default 1 KiB: the digest of a smaller
    /// object saves almost nothing, and a difference costs a second round.
    /// </summary>
    public int DigestAboveBytes { get; init; } = 1 << 10;

    /// <summary>Settings that decide when a node is late, so that others are asked as well.</summary>
    public LatenessOptions Lateness { get; init; } = LatenessOptions.Default;

    /// <summary>
    /// Maximum number of requests in flight per gateway, including answered ones that are not complete. Further requests are
    /// refused with a retryable "busy". Default 131,072: two seconds of 60,000 writes a second that each wait for a silent
    /// owner, at about a kilobyte each.
    /// </summary>
    public int RequestsMax { get; init; } = 131_072;

    /// <summary>The secret that seals contexts; must be the same on every member.</summary>
    public required ReadOnlyMemory<byte> ContextSecret { get; init; }

    /// <summary>No operator has chosen the <see cref="ContextSecret"/>, so the ring's own replaces it as soon as there is one.</summary>
    public bool IsSecretProvisional { get; init; }

    public required IReadOnlyList<MemberPlace> Places { get; init; }

    /// <summary>
    /// How far this node's wall clock may be ahead of every other member's before values that expire are refused. Default 10 min, as for
    /// ids: the time of expiry is kept by all replicas.
    /// </summary>
    public TimeSpan ClockAheadMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The number of gateways of the node, one for each event loop.</summary>
    public int Gateways { get; init; } = 1;

    /// <summary>False acts as the rule that accepts, unless a refusal was chosen. Default true.</summary>
    public bool CommandsNeedMajority { get; init; } = true;

    /// <summary>For buckets without a choice of their own. Null, the default, leaves it to the <see cref="MajorityRule"/>.</summary>
    public WithoutMajority? WithoutMajority { get; init; }

    /// <summary>The node has the actors that order writes.</summary>
    internal bool Votes { get; init; }

    /// <summary>A transaction with more keys takes several entries of a log. Applying each keeps a loop for about a millisecond.</summary>
    internal int PartWritesMax { get; init; } = 1024;

    /// <summary>An origin forwards its pipelines after so many of their transactions in a row have met others. One may be chance.</summary>
    internal int RivalledMin { get; init; } = 2;

    internal TransactionLimits Transactions { get; init; } = TransactionLimits.Largest;

    /// <summary>All copies of the options share it.</summary>
    internal KeyScripts Scripts { get; } = new();

    /// <summary>The settings on which the members have agreed. They override <see cref="Buckets"/>.</summary>
    internal BucketCatalog Agreed { get; init; } = BucketCatalog.Empty;

    /// <summary>The same options with the agreed settings of buckets.</summary>
    public GatewayOptions With(BucketCatalog agreed) => ReferenceEquals(agreed, Agreed) ? this : this with { Agreed = agreed };

    /// <summary>The quorum of a request, unchecked.</summary>
    /// <param name="replicas">The N of the ring.</param>
    public Quorum QuorumOf(string bucket, RequestOptions request, int replicas) =>
        QuorumRules.Of(request, DefaultsOf(bucket), Quorum, Timeout, replicas);

    internal Quorum QuorumOf(GatewayForwardedPutRequest put) =>
        new(put.N, put.R, put.W, put.Strict, TimeSpan.FromMilliseconds(put.TimeLeftMillis))
        {
            Defaults = put.Named is null ? null : Quorum,
            Named = put.Named ?? default,
        };

    /// <summary>The settings of a bucket for requests that name none.</summary>
    public BucketDefaults DefaultsOf(string bucket)
    {
        BucketDefaults own = Buckets.GetValueOrDefault(bucket) ?? NoBucket;
        return Agreed.Find(bucket)?.Settings is { } agreed
            ? own with { R = agreed.R ?? own.R, W = agreed.W ?? own.W, LastWriteWins = agreed.LastWriteWins ?? own.LastWriteWins }
            : own;
    }

    /// <summary>Null when neither the bucket nor the cluster has a choice.</summary>
    public WithoutMajority? WithoutMajorityOf(string bucket) =>
        Buckets.GetValueOrDefault(bucket)?.WithoutMajority ?? Agreed.MajorityRule switch
        {
            MajorityRule.Refuse => Api.WithoutMajority.Refuse,
            MajorityRule.Accept => WithoutMajority ?? Api.WithoutMajority.Accept,
            _ => WithoutMajority,
        };

    internal IEnumerable<string> NamedBuckets =>
        Buckets.Select(static one => one.Key).Concat(Agreed.Entries.Select(static one => one.Name));

    /// <summary>The quorums that a page of a scan must satisfy, in no order.</summary>
    /// <param name="bucket">Null for all buckets.</param>
    internal Quorum[] QuorumsOf(string? bucket, RingSnapshot ring) => [.. (bucket is null ? NamedBuckets.Append("") : [bucket])
        .Select(name => QuorumOf(name, RequestOptions.Default, ring.ReplicaCount))];

    internal ScanPlan PlanOf(GatewayScanRequest scan, RingSnapshot ring, IReadOnlySet<NodeId> reachable, Address gateway) =>
        new(scan.Bucket ?? "", scan.Cursor, QuorumsOf(scan, ring), ring, reachable, scan.ReplyTo, gateway)
        {
            Query = scan.Query,
            OwnersOf = bucket => scan.NeedsMajority ? ring.ReplicaCount : QuorumOf(bucket, RequestOptions.Default, ring.ReplicaCount).N,
        };

    // A command must see the ordered writes for as long as it can, and a local quorum may lack them.
    internal QuorumRead ReadOf(GatewayGetRequest get, RequestPlan plan, TimeSpan late)
    {
        plan = get.IsCommand && plan.ReachableOwners >= plan.Quorum.R ? plan : plan.ForPlainRead();
        return new QuorumRead(plan, PolicyOf(get.Options, late + plan.FarPatience));
    }

    private Quorum[] QuorumsOf(GatewayScanRequest scan, RingSnapshot ring) => scan.NeedsMajority
        ? [OrderedCall.MajorityOf(ring, Timeout) with { R = (ring.OwnersPerPartition / 2) + 1 }]
        : QuorumsOf(scan.Bucket, ring);

    private ReadPolicy PolicyOf(RequestOptions read, TimeSpan late) => new(
        late, ReadsAskAllOneIn, read.ObjectBytesMax, read.WithoutValues, read.WithoutContext, read.WithoutValues ? 0 : DigestAboveBytes)
    {
        ForCommands = read.ForCommands,
        IsForHistory = read.IsForHistory,
        Part = read.Part,
        ProvesAbsence = Votes,
    };
}
