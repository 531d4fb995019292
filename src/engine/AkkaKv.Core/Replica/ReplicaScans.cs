using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Replica;

/// <summary>Lists the next durable keys of a replica's partition. Answered by <see cref="ReplicaScanResponse"/>.</summary>
/// <param name="Bucket">Empty for all buckets; <see cref="StrongNames.Prefix"/> for all registers and their floor.</param>
/// <param name="FirstHash">A hash of the partition.</param>
/// <param name="Epoch">The epoch of the ring by which the replica was chosen.</param>
public sealed record ReplicaScanRequest(string Bucket, ulong FirstHash, ulong Ticket, Address ReplyTo, long Epoch) : Message
{
    /// <summary>Asks for <see cref="ReplicaScanResponse.Part"/> instead of the keys.</summary>
    public IndexQuery? Query { get; init; }
}

/// <param name="Keys">All keys of the bucket from the request's first hash to <paramref name="LastHash"/>, in no order.</param>
public sealed record ReplicaScanResponse(ulong Ticket, ReplicaOutcome Outcome, IReadOnlyList<StoreKey> Keys, ulong LastHash) : Message
{
    /// <inheritdoc cref="ReplicaReadResponse.Completeness"/>
    public Completeness Completeness { get; init; }

    /// <summary>The answer to a <see cref="ReplicaScanRequest.Query"/>.</summary>
    public IndexPart? Part { get; init; }

    public static ReplicaScanResponse Refused(ulong ticket, ReplicaOutcome outcome) => new(ticket, outcome, [], 0);
}

/// <summary>The scans of one replica that wait for its store. Each takes one part of the store's index, and reads no object.</summary>
internal sealed class ReplicaScans(int partitions)
{
    // A response may have 2 MiB.
    private const int ScansMax = 4;

    private readonly Dictionary<ulong, ReplicaScanRequest> _scans = [];

    public bool Asked(StoreScanResponse done) => _scans.ContainsKey(done.Ticket);

    public void Begin(IActorContext context, ReplicaScanRequest scan, ulong ticket)
    {
        bool isHere = (ulong)new Token(scan.FirstHash).PartitionIn(partitions) == context.Self.Number;
        if (isHere && _scans.Count < ScansMax)
            Continue(context, scan, ticket, cursor: 0);
        else
            context.Send(scan.ReplyTo, ReplicaScanResponse.Refused(scan.Ticket, isHere ? ReplicaOutcome.Busy : ReplicaOutcome.Corrupt));
    }

    public void OnScanned(IActorContext context, StoreScanResponse done, Completeness completeness)
    {
        _scans.Remove(done.Ticket, out ReplicaScanRequest? scan);
        if (done is { NextCursor: >= 0, Keys.Count: 0 })
        {
            Continue(context, scan!, done.Ticket, done.NextCursor);
            return;
        }

        ulong last = done.NextCursor < 0 ? LastHashOf(context) : done.Keys.Max(static key => key.Hash);
        StoreKey[] keys = [.. done.Keys.Where(key => IsWanted(key, scan!.Bucket))];
        context.Send(scan!.ReplyTo, new ReplicaScanResponse(scan.Ticket, ReplicaOutcome.Done, keys, last) { Completeness = completeness });
    }

    private static bool IsWanted(StoreKey key, string bucket) => bucket switch
    {
        "" => !key.IsStrong || key.Bucket != StrongNames.Prefix,
        StrongNames.Prefix => key.IsStrong,
        _ => key.IsIn(bucket),
    };

    private void Continue(IActorContext context, ReplicaScanRequest scan, ulong ticket, long cursor)
    {
        _scans.Add(ticket, scan);
        context.SendToStore(new StoreScanRequest(scan.FirstHash, LastHashOf(context), cursor, ticket, context.Self));
    }

    private ulong LastHashOf(IActorContext context) => Token.LastOf((int)context.Self.Number, partitions).Value;
}
