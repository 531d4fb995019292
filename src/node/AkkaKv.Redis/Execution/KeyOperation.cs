using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>One command on one key, with the settings of its connection.</summary>
internal sealed record KeyOperation(EntryKey Key, RequestOptions Options, RespVersion Resp, Request Request)
{
    /// <summary>A long read runs in one step, because its pieces would need a majority.</summary>
    public bool RunsWhole { get; init; }

    /// <summary>The size of its object, if that is known to be large; else 0.</summary>
    public long ObjectBytes { get; init; }

    public bool Writes { get; } = KeyCommand.ByName[Request.Name].Writes;

    /// <summary>True for a command that must not run on an event loop, where a read ends.</summary>
    public static bool TakesLong(Request request) => request.Count >= 64
        || request.Name is "hrandfield" or "srandmember" or "zrandmember" or "hscan" or "sscan" or "zscan"
        || request is { Name: "pfadd" or "kv.store", Bytes: > 4 << 10 };
}
