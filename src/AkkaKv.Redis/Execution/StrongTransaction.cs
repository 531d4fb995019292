using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Runs a transaction, or a command with several keys or much work, on strong keys. See ADR 85.</summary>
/// <remarks>It holds their register at the primary, reads them, and commits if none has changed. The commit ends the hold.</remarks>
internal sealed class StrongTransaction(ICommandStore commands, KeyStore store, RequestGate gate)
{
    /// <exception cref="RedisException">The operation has failed.</exception>
    public async ValueTask<Reply> RunAsync(KeyOperation operation)
    {
        KeyStore.RequireOneRegister(operation.Keys);
        long began = store.Clock.GetTimestamp();
        do
        {
            RequestOptions held = operation.Options with { Hold = (ulong)Random.Shared.NextInt64(1, long.MaxValue) };
            KvError? refusal = await commands.HoldAsync(operation.Key, holdsOthers: false, held);
            if (refusal is { Code: not KvErrorCode.PreconditionFailed })
                throw RedisException.Of(refusal);
            if (refusal is null && await TryCommitAsync(operation with { Options = held }) is { Bytes.IsEmpty: false } reply)
                return reply;
        }
        while (store.Clock.GetElapsedTime(began) < 2 * gate.Limits.RequestTimeout);

        throw new RedisException("TRYAGAIN Other clients kept changing the keys. Nothing was changed.");
    }

    private async ValueTask<Reply> TryCommitAsync(KeyOperation held)
    {
        try
        {
            return await new ReadAndWrite(store, gate).RunAsync(held, static _ => { });
        }
        catch (RedisException conflict) when (conflict.Refusal == KvErrorCode.PreconditionFailed)
        {
            // The hold has ended early, or another owner has proposed a write.
            return Reply.None;
        }
        catch (RedisException)
        {
            await commands.ReleaseAsync(held.Key, held.Options);
            throw;
        }
    }
}
