using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Legacy;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs a transaction of a client until it commits, fails, or has no time left.</summary>
/// <param name="keys">The keys that it will probably use.</param>
internal sealed class Attempts(RedisClient client, IEnumerable<EntryKey> keys)
{
    private readonly HashSet<EntryKey> _keys = [.. keys];

    /// <summary>Its first attempt holds no key.</summary>
    public bool OnlyReads { get; init; }

    /// <inheritdoc cref="PrimaryTransaction.CopiesValues"/>
    public bool IsScript { get; init; }

    /// <summary>The attempt in which a blocked client has got its key; null for none.</summary>
    public ICommandTransaction? Offered { get; init; }

    /// <summary>Takes its place without primaries, and without a majority. Null when it must be atomic.</summary>
    public Func<ValueTask<Reply>>? Unordered { get; init; }

    private RedisNode Node => client.Node;

    /// <summary>False for quorums that allow no order, and until all members are upgraded.</summary>
    public static bool AreOrdered(RedisClient client, IEnumerable<EntryKey> keys) => client.Node.Commands is { } commands
        && keys.Select(static key => key.Bucket).DefaultIfEmpty(client.Bucket).Distinct().All(one => commands.Orders(one, client.Options));

    public static AttemptOptions OptionsOf(RedisClient client) => new(client.Options, client.Node.Store.Time);

    /// <summary>Runs a body and commits its changes. Inside another transaction it joins that one.</summary>
    /// <param name="body">Runs again after a conflict. It throws a <see cref="RedisException"/> to abort.</param>
    public async ValueTask<Reply> RunAsync(Func<KeyTransaction, ValueTask<Reply>> body)
    {
        if (client.Running is { } running)
            return await body(running);
        try
        {
            if (AreOrdered(client, _keys))
                return await Node.AdmitAsync(() => RepeatAsync(BeginAtPrimaries, body));
        }
        catch (RedisException error) when (error.Refusal == KvErrorCode.NotEnoughReplicas
            && (Unordered is not null || !Node.Commands!.NeedsMajority) && !_keys.Any(static key => StrongNames.IsStrong(key.Bucket)))
        {
            // Nothing has changed, and the commands may run without a majority.
        }

        return await (Unordered?.Invoke() ?? RepeatAsync(BeginAtSlot, body));
    }

    private PrimaryTransaction BeginAtPrimaries(AttemptOptions options) =>
        new((options.IsRepeated ? null : Offered) ?? Node.Commands!.Begin(options), _keys, Node.Api.Limits.ValueBytesMax)
        {
            Now = Node.Store.Now,
            CopiesValues = IsScript,
        };

    private SlotTransaction BeginAtSlot(AttemptOptions options) =>
        new(Node.Store, Node.Router, Node.Gate, options.Options) { Now = Node.Store.Now };

    private async ValueTask<Reply> RepeatAsync(Func<AttemptOptions, KeyTransaction> begin, Func<KeyTransaction, ValueTask<Reply>> body)
    {
        (long began, int database) = (Node.Clock.GetTimestamp(), client.Database);
        AttemptOptions options = OptionsOf(client) with { IsOptimistic = OnlyReads };
        using ResponseLease lease = Node.Gate.Responses.Open();
        while (true)
        {
            try
            {
                using KeyTransaction transaction = begin(options);
                return await AttemptAsync(transaction, body);
            }
            catch (RedisException error) when (error.Refusal == KvErrorCode.ObjectTooLarge)
            {
                options = options with { ReplyBytesMax = Enlarge(lease, options.ReplyBytesMax) };
            }
            catch (RedisException error) when (error.Refusal is KvErrorCode.PreconditionFailed or KvErrorCode.QuorumNotReached)
            {
                // A primary that has died loses all its holds, but another one follows within a request's time.
                bool isConflict = error.Refusal == KvErrorCode.PreconditionFailed;
                if (Node.Clock.GetElapsedTime(began) > Node.Gate.Limits.RequestTimeout * (isConflict ? 2 : 0.75))
                    throw isConflict ? RedisException.Of(TransactionErrors.Contended()) : error;
            }

            (client.Database, options) = (database, options with { IsOptimistic = false, IsRepeated = true });
            await Task.Yield();
        }
    }

    private long Enlarge(ResponseLease lease, long bytes)
    {
        long bytesMax = Node.Gate.Limits.ResponseBytesInFlightMax / 4, next = Math.Min(4 * bytes, bytesMax);
        if (bytes >= bytesMax)
            throw new RedisException($"ERR the reply would exceed {bytesMax} bytes. Request fewer keys at once.");
        return lease.TryHold(next) ? next : throw RedisException.Of(Node.Gate.Responses.Busy());
    }

    private async ValueTask<Reply> AttemptAsync(KeyTransaction transaction, Func<KeyTransaction, ValueTask<Reply>> body)
    {
        Reply reply;
        try
        {
            client.Running = transaction;
            reply = await body(transaction);
        }
        catch (RedisException error)
        {
            throw transaction.Fail(error);
        }
        finally
        {
            client.Running = null;
        }

        if (transaction.Failure is { } failure)
            throw failure;
        await transaction.CommitAsync();
        foreach (Func<ValueTask<Reply>> effect in transaction.Effects)
            await Atomic.ReplyOfAsync(effect);
        return reply;
    }
}
