#pragma warning disable CS1591 // The attributes name the documented replacements.
namespace AkkaKv.Api;

[Obsolete("Use KvResult<EntrySnapshot>.")]
public sealed record GetReply(IReadOnlyList<Sibling> Siblings, CausalContext? Context, QuorumReport? Quorum, KvError? Error = null)
{
    public bool Found => Siblings.Count > 0;

    public static GetReply Failed(KvError error) => new([], null, null, error);

    public static implicit operator GetReply(KvResult<EntrySnapshot> read) => new(read.Siblings, read.Context, read.Quorum, read.Error);
}

[Obsolete("Use KvResult<WriteReceipt>.")]
public sealed record PutReply(string? Tag, CausalContext? Context, int Siblings, QuorumReport? Quorum, KvError? Error = null)
{
    public static PutReply Failed(KvError error) => new(null, null, 0, null, error);

    public static implicit operator PutReply(KvResult<WriteReceipt> write) =>
        new(write.Tag, write.Context, write.Siblings, write.Quorum, write.Error);
}

[Obsolete("Use KvResult<IdBatch>.")]
public sealed record IdsReply(IReadOnlyList<string> Ids, string? Warning = null, KvError? Error = null)
{
    public static IdsReply Failed(KvError error) => new([], Error: error);

    public static implicit operator IdsReply(KvResult<IdBatch> batch) => new(batch.Ids, batch.Warning, batch.Error);
}

[Obsolete("Use KvResult<SnowflakeInfo>.")]
public sealed record SnowflakeReply(SnowflakeInfo? Info, KvError? Error = null)
{
    public static implicit operator SnowflakeReply(KvResult<SnowflakeInfo> decoded) => new(decoded.ValueOrDefault, decoded.Error);
}

[Obsolete("Use KvResult<ChangeReceipt>.")]
public sealed record ChangeReply(bool Done, string Detail, long Epoch, bool IsKnown = true);

[Obsolete("Use KvResult<ChangePlanInfo>.")]
public sealed record PlanReply(ChangePlanInfo? Plan, string Problem);

[Obsolete("Use ClusterStatus.")]
public sealed class ClusterChangeInfo(ClusterStatus status)
{
    public const string Settled = "settled";

    public long Epoch => status.Epoch;
    public string ClusterId => status.ClusterId;
    public string Phase => EnumText.Of(status.Phase);
    public int Partitions => status.Partitions;
    public int N => status.N;
    public IReadOnlyList<ClusterMember> Members => status.Members;
    public IReadOnlyList<ClusterMember>? Next => status.Next;
    public IReadOnlyList<string> Gone => status.Gone;
    public IReadOnlyList<ClusterChange> Staged => status.Staged;
    public IReadOnlyList<MemberProgress> Progress => status.Progress;
    public string Waiting => status.Waiting;
    public bool TakenBack => status.TakenBack;
    public IReadOnlyList<WorkerInfo> Workers => status.Workers;
    public ReadOnlyMemory<byte> Encoded => status.Encoded;

    public IEnumerable<ClusterMember> Everyone() => status.Everyone();
}
