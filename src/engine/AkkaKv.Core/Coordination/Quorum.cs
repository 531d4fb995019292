using AkkaKv.Api;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>The cluster's N, R and W for requests that name none.</summary>
public sealed record QuorumDefaults(int N = 3, int R = 2, int W = 2)
{
    /// <summary>The defaults for another N: majorities stay majorities, and quorums that overlap still do.</summary>
    public (int R, int W) For(int n)
    {
        if (n == N)
            return (R, W);
        if (R == W && R == (N / 2) + 1)
            return ((n / 2) + 1, (n / 2) + 1);
        (int r, int w) = (Math.Min(R, n), Math.Min(W, n));
        int missing = R + W > N ? Math.Max(0, n + 1 - r - w) : 0;
        return r > w ? (r + missing, w) : (r, w + missing);
    }

    /// <summary>The owners that both reads and writes need with this N.</summary>
    public int NeededOf(int n) => Math.Max(For(n).R, For(n).W);
}

/// <summary>The R and W that a request or its bucket has named; 0 for the default.</summary>
public readonly record struct NamedQuorum(sbyte R, sbyte W)
{
    /// <summary>One of them is a value of <see cref="Quorums"/>.</summary>
    public bool IsByDatacenter => Quorums.IsByDatacenter(R) || Quorums.IsByDatacenter(W);
}

/// <summary>A bucket's settings for requests that name none; null takes the cluster's.</summary>
/// <param name="LastWriteWins">Each write and delete replaces all values that its coordinating replica holds.</param>
public sealed record BucketDefaults(int? N = null, int? R = null, int? W = null, bool LastWriteWins = false)
{
    public WithoutMajority? WithoutMajority { get; init; }
}

/// <summary>The quorum of one request, checked: 1 ≤ R, W ≤ N.</summary>
/// <remarks>Where a request does not count by datacenter, local is a majority and each is N.</remarks>
public readonly record struct Quorum(int N, int R, int W, bool Strict, TimeSpan Timeout)
{
    /// <summary>True when each read quorum meets each write quorum.</summary>
    public bool Overlapping => R + W > N;

    /// <summary>The defaults by which it follows the N of a ring; null when the request or its bucket has named N.</summary>
    internal QuorumDefaults? Defaults { get; init; }

    internal NamedQuorum Named { get; init; }

    /// <summary>The quorum of the same request in a ring with this N.</summary>
    internal Quorum For(int n)
    {
        if (Defaults is null || (n == N && !Named.IsByDatacenter))
            return this;
        (int r, int w) = Defaults.For(n);
        return this with
        {
            N = n,
            R = Named.R == 0 ? r : CountOf(Math.Min(Named.R, n), n),
            W = Named.W == 0 ? w : CountOf(Math.Min(Named.W, n), n),
        };
    }

    /// <summary>The fewest nodes that have an acknowledged write.</summary>
    public int CopiesIn(RingSnapshot ring) => (int)Named.W switch
    {
        Quorums.Each => ring.DatacenterRanks.Sum(static site => (site.Count / 2) + 1),
        Quorums.Local => ring.DatacenterRanks.Min(static site => (site.Count / 2) + 1),
        _ => W,
    };

    /// <summary>The W of an ordered write.</summary>
    internal int VotesIn(RingSnapshot ring) => Named.W == Quorums.Each ? CopiesIn(ring) : W;

    internal static int CountOf(int named, int n) => named switch { Quorums.Local => (n / 2) + 1, Quorums.Each => n, _ => named };
}

/// <summary>Resolves a request's quorum from the request, its bucket and the cluster's defaults.</summary>
public static class QuorumRules
{
    /// <summary>The longest deadline a request may ask for.</summary>
    public static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(1);

    /// <summary>The largest N: as many owners as a preference list names.</summary>
    public const int ReplicasMax = ObjectBounds.OwnersMax;

    /// <summary>
    /// A value that the request names is used as it is. A default for R or W that is larger than a given N
    /// is reduced to N: a request for one replica means one reply.
    /// </summary>
    /// <param name="replicas">The N of the ring, which may have changed since the defaults were set.</param>
    public static Quorum Of(RequestOptions request, BucketDefaults bucket, QuorumDefaults cluster, TimeSpan defaultTimeout, int replicas)
    {
        int? named = request.N ?? bucket.N;
        int n = named ?? replicas;
        (int r, int w) = cluster.For(replicas == cluster.N ? replicas : n);
        (r, w) = (request.R ?? Math.Min(bucket.R ?? r, n), request.W ?? Math.Min(bucket.W ?? w, n));
        (r, w) = (Quorum.CountOf(r, n), Quorum.CountOf(w, n));
        return new Quorum(n, r, w, request.Mode is QuorumMode.Strict or QuorumMode.Committed, request.Timeout ?? defaultTimeout)
        {
            Defaults = named is null ? cluster : null,
            Named = new(sbyte.CreateSaturating(request.R ?? bucket.R ?? 0), sbyte.CreateSaturating(request.W ?? bucket.W ?? 0)),
        };
    }

    /// <param name="members">The number of nodes of the cluster.</param>
    /// <returns>Null when the quorum of the request is valid.</returns>
    public static KvError? Check(RequestOptions request, Quorum quorum, int members) =>
        CheckCounts(request, quorum, members) ?? CheckTimeout(quorum.Timeout);

    private static KvError? CheckCounts(RequestOptions request, Quorum quorum, int members)
    {
        if (quorum.N is < 1 or > ReplicasMax)
            return RequestErrors.ReplicaCount(quorum.N, ReplicasMax);
        if (request.N > members)
            return RequestErrors.ReplicasPastMembers(quorum.N, members);
        if (quorum.Named.R == Quorums.Each)
            return RequestErrors.EachForReads();
        if (quorum is { Named.IsByDatacenter: true, Defaults: null })
            return RequestErrors.LocalWithOwnN();
        if (quorum.R < 1 || quorum.R > quorum.N)
            return RequestErrors.QuorumSize("R", quorum.R, quorum.N);
        if (quorum.W < 1 || quorum.W > quorum.N)
            return RequestErrors.QuorumSize("W", quorum.W, quorum.N);
        return null;
    }

    internal static KvError? CheckTimeout(TimeSpan timeout) =>
        timeout > TimeSpan.Zero && timeout <= TimeoutMax
            ? null
            : RequestErrors.Timeout(timeout, TimeoutMax);
}
