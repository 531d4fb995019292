using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <param name="Watched">The <see cref="KeyReading.Version"/> that the key must have; null for any.</param>
internal readonly record struct UsedKey(EntryKey Key, string? Watched = null)
{
    public void WriteTo(RespWriter output)
    {
        output.Bulk(Key.Bucket);
        output.Bulk(Key.Name.Span);
        output.Bulk(Watched ?? "");
    }
}

/// <summary>One command, or a transaction on keys of one slot, with the settings of its connection.</summary>
/// <param name="Keys">Distinct. The requests name keys in the bucket of the first one.</param>
internal sealed record KeyOperation(UsedKey[] Keys, RequestOptions Options, RespVersion Resp, Request[] Requests)
{
    public const int KeysMax = 32;

    public EntryKey Key => Keys[0].Key;

    /// <summary>The reply is an array with the replies of the requests.</summary>
    public bool IsTransaction { get; init; }

    /// <summary>A long read runs in one step, because its pieces would need a majority.</summary>
    public bool RunsWhole { get; init; }

    public bool Writes { get; } = Array.Exists(Requests, static request => KeyCommand.ByName[request.Name].Writes);

    /// <summary>It must not run on an event loop, where a read ends.</summary>
    public bool MayTakeLong => Requests is not [var only] || TakesLong(only);

    public static bool TakesLong(Request only) => only.Count >= 64
        || only.Name is "hrandfield" or "srandmember" or "zrandmember" or "hscan" or "sscan" or "zscan"
        || only is { Name: "pfadd" or "kv.store", Bytes: > 4 << 10 };
}
