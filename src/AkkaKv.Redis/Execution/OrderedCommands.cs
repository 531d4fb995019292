using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Gives commands to the primaries of their keys. See ADR 84.</summary>
/// <remarks>A transaction, or a command with several keys or much work, holds its keys there, and runs on this node.</remarks>
internal sealed class OrderedCommands(ICommandStore commands, KeyStore store, RequestGate gate)
{
    private const int RunsMax = 3;

    public ICommandStore Commands => commands;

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
            if (operation is not { IsTransaction: false, MayTakeLong: false, Keys: [{ Watched: null }] })
                return await (isStrong ? new StrongTransaction(commands, store, gate).RunAsync(operation) : RunHeldAsync(operation));
            CommandReply reply = RedisException.Unless(
                await commands.RunAsync(operation.Key, operation.Requests[0].Parts, operation.Resp.IsThree, operation.Options));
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

    private async ValueTask<Reply> RunHeldAsync(KeyOperation operation)
    {
        for (int runs = 1; ; runs++)
        {
            try
            {
                return await HoldAndRunAsync(operation);
            }
            catch (RedisException error) when (error.Refusal == KvErrorCode.NotEnoughReplicas)
            {
                KeyOperation unordered = operation with { Options = operation.Options with { Yields = true } };
                return await new ReadAndWrite(store, gate).RunAsync(unordered, readings => RequireMerging(operation, readings));
            }
            catch (RedisException error) when (error.Refusal is KvErrorCode.PreconditionFailed or KvErrorCode.UpdateFailed)
            {
                // The primary has changed, or an unordered write has come between.
                if (runs == RunsMax)
                    throw new RedisException("TRYAGAIN Other clients kept changing the keys. Nothing was changed.");
            }
        }
    }

    // All nodes take keys in the same order, so there is no deadlock.
    private async ValueTask<Reply> HoldAndRunAsync(KeyOperation operation)
    {
        RequestOptions held = operation.Options with { Hold = (ulong)Random.Shared.NextInt64(1, long.MaxValue) };
        EntryKey[] keys = [.. operation.Keys.Select(static used => used.Key).OrderBy(static key => key.Bucket, StringComparer.Ordinal)
            .ThenBy(static key => key.Name.ToArray(), BytesComparer.Instance)];
        int asked = 0;
        try
        {
            foreach (EntryKey key in keys)
            {
                if (await commands.HoldAsync(key, holdsOthers: asked++ > 0, held) is { } error)
                    throw RedisException.Of(error);
            }

            return await new ReadAndWrite(store, gate).RunAsync(operation with { Options = held }, static _ => { });
        }
        finally
        {
            await Task.WhenAll(keys[..asked].Select(key => commands.ReleaseAsync(key, held).AsTask()));
        }
    }
}
