#pragma warning disable CS1591 // The attributes name the documented replacements.
#pragma warning disable CA1708 // The analyzer takes the extension blocks for members with equal names.
namespace AkkaKv.Api;

/// <summary>Properties of the first release. On a failed result they are empty, and do not throw.</summary>
public static class ObsoleteProperties
{
    private const string UseValue = "Use the result's Value or TryGetValue.";

    extension(KvResult<EntrySnapshot> read)
    {
        [Obsolete(UseValue)] public IReadOnlyList<Sibling> Siblings => read.ValueOrDefault?.Siblings ?? [];
        [Obsolete(UseValue)] public bool Found => read.ValueOrDefault?.Found ?? false;
        [Obsolete(UseValue)] public CausalContext? Context => read.ValueOrDefault?.Context;
        [Obsolete(UseValue)] public QuorumReport? Quorum => read.ValueOrDefault?.Quorum;
    }

    extension(KvResult<EntrySummary> head)
    {
        [Obsolete(UseValue)] public int Siblings => head.ValueOrDefault?.Siblings ?? 0;
        [Obsolete(UseValue)] public bool Found => head.ValueOrDefault?.Found ?? false;
        [Obsolete(UseValue)] public CausalContext? Context => head.ValueOrDefault?.Context;
        [Obsolete(UseValue)] public QuorumReport? Quorum => head.ValueOrDefault?.Quorum;
    }

    extension(KvResult<WriteReceipt> write)
    {
        [Obsolete(UseValue)] public string? Tag => write.ValueOrDefault?.Tag;
        [Obsolete(UseValue)] public int Siblings => write.ValueOrDefault?.Siblings ?? 0;
        [Obsolete(UseValue)] public CausalContext? Context => write.ValueOrDefault?.Context;
        [Obsolete(UseValue)] public QuorumReport? Quorum => write.ValueOrDefault?.Quorum;
    }

    extension(KvResult<IdBatch> batch)
    {
        [Obsolete(UseValue)] public IReadOnlyList<string> Ids => batch.ValueOrDefault?.Ids ?? [];
        [Obsolete(UseValue)] public string? Warning => batch.ValueOrDefault?.Warning;
    }

    extension(KvResult<SnowflakeInfo> decoded)
    {
        [Obsolete(UseValue)] public SnowflakeInfo? Info => decoded.ValueOrDefault;
    }

#pragma warning disable CA1822 // Programs call it on an instance.
    extension(Sibling sibling)
    {
        [Obsolete("A read lists no deleted siblings.")] public bool Deleted => false;
    }
#pragma warning restore CA1822

    extension(KvErrorCode)
    {
        [Obsolete("Use TooManyWriters.")] public static KvErrorCode TooManyActors => KvErrorCode.TooManyWriters;
    }
}
