namespace AkkaKv.Api;

/// <summary>The placement of a key. The hash is hexadecimal text, because JSON numbers lose digits beyond 53 bits.</summary>
internal sealed record PlacementBody(
    string Bucket,
    string Key,
    string KeyBase64,
    string Hash,
    int Partition,
    IReadOnlyList<MemberInfo> Owners,
    IReadOnlyList<MemberInfo> Fallbacks);

/// <summary>The members, each with its health.</summary>
internal sealed record MembersBody(IReadOnlyList<MemberInfo> Members, bool IsComplete);

/// <summary>The whole report of one node at one moment.</summary>
internal sealed record ReportBody(
    IReadOnlyList<MemberInfo> Members,
    IReadOnlyList<HintsInfo> Hints,
    ReapInfo Tombstones,
    AntiEntropyInfo AntiEntropy,
    RepairInfo? Repair,
    IReadOnlyDictionary<string, long> Counters,
    bool IsComplete);
