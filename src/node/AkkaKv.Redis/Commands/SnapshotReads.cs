using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Reads several keys at one instant on the path of pipelines, which holds none of them. See ADR 102.</summary>
internal static class SnapshotReads
{
    /// <summary>So many keys take too little time to leave an event loop for them.</summary>
    public const int InlineKeysMax = 64;

    // Combining sets of this size takes about as long as listing them, which an event loop has just done. A key that
    // is named several times is listed once, but combined each time.
    private const int InlineListedBytesMax = 64 << 10;

    // The places of the gate bound the memory of the values, each of which is small.
    private const int KeysPerPlace = 16;

    // A leader would go through a larger value, and then drop its dump as too large for this path.
    private const int DumpedBytesMax = 256 << 10;

    /// <summary>Runs a command that only reads, and is no part of a transaction. Under contention it becomes one.</summary>
    public static async ValueTask<Reply> RunAsync(RedisClient client, KeyCommand command, Request request)
    {
        if (await TryRunAsync(client, command, request) is { Bytes.IsEmpty: false } reply)
            return reply;
        await Task.Yield();
        return await MultiKeyCommands.RunAsync(client, command, request);
    }

    private static async ValueTask<Reply> TryRunAsync(RedisClient client, KeyCommand command, Request request)
    {
        if (command.Run is not null)
            return await TryReadAsync(client, command.Split(request), client.Resp) is { } parts ? command.Combine(parts) : Reply.None;

        // The other commands need the values themselves. Listing a set takes a fraction of the time of its dump.
        byte[][] names = [.. command.KeysOf(request).Distinct(BytesComparer.Instance)];
        bool areSets = CombiningCommands.Has(request) && CombiningCommands.TypeOf(request) == CollectionType.Set;
        Request[] reads = Array.ConvertAll(
            names, name => areSets ? Request.Of("smembers", name) : TransactionSteps.DumpRequest(name, DumpedBytesMax));
        Reply[]? dumps = await TryReadAsync(client, reads, resp: default);
        if (dumps is null || Array.Exists(dumps, static dump => dump.IsNull))
            return Reply.None;
        bool repeatsKey = command.KeysOf(request).Count() > names.Length;
        if (!areSets || repeatsKey || dumps.Sum(static listed => (long)listed.Bytes.Length) > InlineListedBytesMax)
            await Task.Yield();
        var states = new Dictionary<byte[], KeyState>(BytesComparer.Instance);
        foreach ((byte[] name, Reply dump) in names.Zip(dumps))
        {
            (StoredValue? value, long now) = areSets ? (SetOf(dump), client.Node.Store.Now) : TransactionSteps.Load(dump);
            (states[name] = client.Node.Store.StateOf(value, now)).Resp = client.Resp;
        }

        return command.Apply(name => states[name], request);
    }

    private static StoredValue? SetOf(Reply listed) =>
        StoredValue.Of(new Collection(CollectionType.Set, new ListedSet(listed)), expiresAt: null);

    private static async ValueTask<Reply[]?> TryReadAsync(RedisClient client, Request[] requests, RespVersion resp)
    {
        (RequestGate gate, string bucket) = (client.Node.Gate, client.Bucket);
        var reads = Array.ConvertAll(requests, static one => new PipelinedCommand(one[1], one.Parts) { Parsed = one });
        bool areValid = reads.Length > 0 && Array.TrueForAll(reads, one => one.Key.Length <= gate.Limits.KeyBytesMax);
        int places = 1 + (reads.Length / KeysPerPlace);
        if (!areValid || StrongNames.IsStrong(bucket) || !gate.TryEnter(places))
            return null;
        try
        {
            if (!await client.Node.Commands.TryReadAllAsync(bucket, reads, resp.IsThree, client.Options))
                return null;
        }
        finally
        {
            gate.Leave(places);
        }

        if (reads.Length > InlineKeysMax)
            await Task.Yield();
        Reply[] replies = Array.ConvertAll(reads, static read => new Reply(read.Reply!.Value));
        return Array.Exists(replies, static reply => reply.IsError) ? null : replies;
    }
}
