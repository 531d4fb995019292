using AkkaKv.Api;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>The way of a put, an update or a delete to an ordinary bucket.</summary>
internal enum WriteWay : byte
{
    /// <summary>It runs at any owner, and keeps siblings.</summary>
    Plain,

    /// <summary>It replaces all values at the leader. Without one it is a read and a plain write.</summary>
    Replace,

    /// <summary>It takes its turn with the commands of its key, and follows their rule without a majority.</summary>
    Command,

    /// <summary>Its success is a promise about other writes, so it runs at the leader or is refused.</summary>
    Condition,
}

/// <summary>Decides which writes of HTTP, gRPC and .NET need the leader of their key. See ADR 121.</summary>
/// <remarks>The decision depends on the request alone, never on settings or on who is reachable.</remarks>
internal static class WritePolicy
{
    public static WriteWay WayOf(ClientWrite write)
    {
        RequestOptions options = write.Request.Options;
        if (options.KeepsSiblings)
            return WriteWay.Plain;
        if (options.Order == WriteOrder.IfUnchanged || (write.IsUpdate && UpdateText.TestsOrPops(write.Content.Payload.Span)))
            return WriteWay.Condition;

        // The next command would discard a sibling. Only a copy keeps its own, because a restore must write them all.
        if (!RedisDatabases.TakesCommands(write.Request.Key.Bucket) || (write.IsCopy && options.Order == WriteOrder.Concurrent))
            return options.Order == WriteOrder.Replace ? WriteWay.Replace : WriteWay.Plain;
        return ReplacesOnlyItsRead(write) ? WriteWay.Condition : WriteWay.Command;
    }

    /// <summary>What the leader runs for a write that is not <see cref="WriteWay.Plain"/>.</summary>
    /// <param name="seen">The vector of its context.</param>
    public static WriteOperation OperationOf(ClientWrite write, VersionVector seen) => write.Request.Options.Order switch
    {
        WriteOrder.IfUnchanged => new(write.Content, seen, WriteRequirement.Unchanged),
        WriteOrder.Concurrent when write.IsUpdate =>
            new(write.Content, seen, write.ReplacesAll ? WriteRequirement.None : WriteRequirement.Read),
        _ when ReplacesOnlyItsRead(write) => new(write.Content, seen, WriteRequirement.Unchanged),
        _ => new(write.Content, VersionVector.Empty, WriteRequirement.None),
    };

    private static bool ReplacesOnlyItsRead(ClientWrite write) =>
        write is { Context: not null, IsUpdate: false, ReplacesAll: false, Request.Options.Order: WriteOrder.Concurrent };
}
