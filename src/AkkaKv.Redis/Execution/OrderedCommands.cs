using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Gives commands to the primaries of their keys. See ADR 84.</summary>
/// <remarks>An operation with several commands or keys arrives here only when its transaction has found no majority.</remarks>
internal sealed class OrderedCommands(ICommandStore commands, KeyStore store, RequestGate gate)
{
    private const int TriesMax = 3;

    public ICommandStore Commands => commands;

    /// <summary>True when no primary has begun a command in time. Programs for Redis expect a slow reply then, but no error.</summary>
    public static bool IsWorthRepeating(KvError? error, RequestOptions options) =>
        error is { Code: KvErrorCode.QuorumNotReached, Outcome: KvOutcome.NotAttempted } && options.Timeout is null;

    /// <returns>No reply when the store does not order this operation.</returns>
    /// <exception cref="RedisException">The operation has failed.</exception>
    public async ValueTask<Reply> TryRunAsync(KeyOperation operation)
    {
        long bytes = 0;
        foreach (Request request in operation.Requests)
            bytes += request.Bytes;
        foreach (UsedKey used in operation.Keys)
        {
            if (!commands.Orders(used.Key.Bucket, operation.Options))
                return Reply.None;
        }

        bool isStrong = Array.Exists(operation.Keys, static used => StrongNames.IsStrong(used.Key.Bucket));
        if (!store.LargeWrites.TryEnter(bytes, out long began))
            throw RedisException.Of(gate.Shed(WriteWindow.Limit));
        try
        {
            if (operation is not { IsTransaction: false, Keys: [{ Watched: null }] })
                return await RunUnorderedAsync(operation with { Options = operation.Options with { Yields = !isStrong } });
            (KvResult<CommandReply> result, int tries) = (default, isStrong ? 1 : TriesMax);
            do
            {
                result = await commands.RunAsync(operation.Key, operation.Requests[0].Parts, operation.Resp.IsThree, operation.Options);
            }
            while (--tries > 0 && IsWorthRepeating(result.Error, operation.Options));
            CommandReply reply = RedisException.Unless(result);
            store.CountReplaced(reply.SiblingsReplaced);
            return new Reply(reply.Bytes);
        }
        catch (RedisException error) when (error.Refusal == KvErrorCode.NotEnoughReplicas && !commands.NeedsMajority && !isStrong)
        {
            return Reply.None;
        }
        finally
        {
            store.LargeWrites.Leave(bytes, began, isDone: true);
        }
    }

    private static void RequireMerging(KeyOperation operation, List<KeyReading> readings)
    {
        foreach (((EntryKey key, string? watched), KeyReading reading) in operation.Keys.Zip(readings))
        {
            if (watched is not null
                || operation.Requests.Any(request => Uses(request, key) && !Merging.Allows(request, reading.State.Read)))
                throw RedisException.Of(OrderErrors.NoMajority());
        }

        static bool Uses(Request request, EntryKey key) =>
            KeyCommand.ByName[request.Name].KeysOf(request).Any(name => key.Name.Span.SequenceEqual(name));
    }

    private ValueTask<Reply> RunUnorderedAsync(KeyOperation operation) =>
        new ReadAndWrite(store, gate).RunAsync(operation, readings => RequireMerging(operation, readings));
}
