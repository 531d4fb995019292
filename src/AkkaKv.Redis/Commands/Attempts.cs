using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Legacy;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs a transaction of a client until it commits, or the core decides that no further attempt follows.</summary>
/// <param name="keys">The keys that it will probably use.</param>
internal sealed class Attempts(RedisClient client, IEnumerable<EntryKey> keys)
{
    // A larger transaction would keep the others of its group waiting.
    private const int SharedKeysMax = 256;

    // Later attempts run here, where they take at once all keys that the earlier ones have used.
    private const int ForwardsMax = 3;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<EntryKey> _keys = [.. keys];
    private readonly HashSet<EntryKey> _used = [];
    private readonly int _database = client.Database;
    private Func<KeyTransaction, ValueTask<Reply>> _body = null!;
    private AttemptOptions _options = OptionsOf(client);
    private TimeSpan? _majorityLostAt;
    private int _forwards;
    private bool _isGrouped;
    private bool _isOrdered;
    private NextAttempt _next;

    /// <summary>Its first attempt holds no key.</summary>
    public bool OnlyReads { get; init; }

    /// <inheritdoc cref="AttemptOptions.IsInteractive"/>
    public bool IsScript { get; init; }

    /// <inheritdoc cref="AttemptOptions.IsBlind"/>
    public bool IsBlind { get; init; }

    /// <inheritdoc cref="PrimaryTransaction.UsesPieces"/>
    public bool UsesPieces { get; set; }

    /// <summary>What another node needs to compute the reply of the body; null when it must run here.</summary>
    public (ProgramKind Kind, IReadOnlyList<Request> Requests)? Program { get; init; }

    /// <summary>The attempt in which a blocked client has got its key; null for none.</summary>
    public ICommandTransaction? Woken { get; init; }

    /// <summary>Takes its place where the store <see cref="ICommandStore.AllowsUnordered"/>. Null runs its body on one slot.</summary>
    public Func<ValueTask<Reply>>? Unordered { get; init; }

    private RedisNode Node => client.Node;

    /// <inheritdoc cref="ICommandStore.Orders"/>
    public static bool AreOrdered(RedisClient client, IEnumerable<EntryKey> keys)
    {
        if (client.Node.Commands is not { } commands)
            return false;
        string? last = null;
        foreach (EntryKey key in keys)
        {
            if (key.Bucket != last && !commands.Orders(last = key.Bucket, client.Options))
                return false;
        }

        return last is not null || commands.Orders(client.Bucket, client.Options);
    }

    public static AttemptOptions OptionsOf(RedisClient client) => new(client.Options, client.Node.Store.Time);

    /// <summary>Runs a body and commits its changes. Inside another transaction it joins that one.</summary>
    /// <param name="body">Runs again after a conflict. It throws a <see cref="RedisException"/> to abort.</param>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<Reply> RunAsync(Func<KeyTransaction, ValueTask<Reply>> body)
    {
        if (client.Running is { } running)
            return await body(running);
        (_body, long began) = (body, Node.Clock.GetTimestamp());
        _options = OnlyReads || UsesPieces ? _options with { IsOptimistic = OnlyReads, IsRepeated = UsesPieces } : _options;

        // Commands on one key share their writes at its primary. Each write of a strong key has a version of its own.
        _isOrdered = AreOrdered(client, _keys);
        _isGrouped = _isOrdered && !OnlyReads && !UsesPieces && Woken is null && client.Options == RequestOptions.Default
            && _keys.Count > (IsScript ? 0 : 1) && _keys.Count <= SharedKeysMax
            && !_keys.Any(static key => StrongNames.IsStrong(key.Bucket));
        if (client.Forwarded is { } forwarded)
        {
            // The client's own node decides about further attempts.
            (_options, client.Forwarded) = (forwarded, null);
            return _isGrouped ? await AttemptAtPrimariesAsync() : throw RedisException.Of(TransactionErrors.MustRunAlone);
        }

        using ResponseLease lease = Node.Gate.Responses.Open();
        while (true)
        {
            try
            {
                return await (_isOrdered ? AttemptAtPrimariesAsync() : Unordered?.Invoke() ?? AttemptAtSlotAsync());
            }
            catch (RedisException error) when (error.Refusal is not null)
            {
                await Task.Delay(PauseAfter(error, Node.Clock.GetElapsedTime(began), lease), Node.Clock)
                    .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            // An element that is taken for a client that has left is lost.
            if (Woken is not null)
                client.Closed.ThrowIfCancellationRequested();
            _keys.UnionWith(_used);
            _options = _options with { IsOptimistic = false, IsRepeated = true };
            _isOrdered = _next != NextAttempt.Unordered && AreOrdered(client, _keys);
        }
    }

    /// <exception cref="RedisException">No further attempt follows.</exception>
    private TimeSpan PauseAfter(RedisException error, TimeSpan elapsed, ResponseLease lease)
    {
        var refused = new RefusedAttempt(error.Refusal!.Value, elapsed)
        {
            WasGrouped = _isGrouped,
            WasOrdered = _isOrdered,
            WasRepeated = _options.IsRepeated && (UsesPieces || !error.AsksForPieces),
            WithoutMajority = elapsed - (_majorityLostAt ?? elapsed),
            SinceOutage = client.GaveUpAt is { } last ? Node.Clock.GetElapsedTime(last) : null,
            IsAbandoned = client.Closed.IsCancellationRequested || Node.Stopping.IsCancellationRequested,
        };
        UsesPieces |= error.AsksForPieces;
        _next = Node.Commands?.After(refused, _keys.Concat(_used), client.Options) ?? NextAttempt.None;
        _isGrouped &= _next == NextAttempt.Same && _used.Count <= SharedKeysMax;
        switch (_next)
        {
            case NextAttempt.None: throw error;
            case NextAttempt.NoneInOutage: client.GaveUpAt = Node.Clock.GetTimestamp(); throw error;
            case NextAttempt.NoneForConflicts: throw RedisException.Of(TransactionErrors.Contended());
            case NextAttempt.WhenMajorityReturns: _majorityLostAt ??= elapsed; return RetryPause;
            case NextAttempt.AfterPause: return RetryPause;
            case NextAttempt.WithLargerReplies:
                _options = _options with { ReplyBytesMax = Enlarge(lease, _options.ReplyBytesMax) };
                return TimeSpan.Zero;
            default: return TimeSpan.Zero;
        }
    }

    private async ValueTask<Reply> AttemptAtSlotAsync()
    {
        using var transaction = new SlotTransaction(Node.Store, Node.Router, Node.Gate, client.Options) { Now = Node.Store.Now };
        return await CommitAsync(transaction);
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> AttemptAtPrimariesAsync()
    {
        using GatePlace place = Node.Admit();
        client.Database = _database;
        AttemptOptions options = _options with
        {
            Keys = [.. _keys],
            IsInteractive = IsScript,
            IsBlind = IsBlind,
            WritesOneKey = _keys.Count == 1 && Program?.Requests.All(ScriptCommands.MayWriteOneKey) is true,
            MayShare = _isGrouped,
            Program = _isGrouped && _options.Origin is null && _forwards++ < ForwardsMax && Program is var (kind, requests)
                ? ProgramCodec.Encode(client, kind, requests)
                : default,
        };
        ICommandTransaction core = (options.IsRepeated ? null : Woken) ?? Node.Commands!.Begin(options);
        using var transaction = new PrimaryTransaction(core, Node.Api.Limits.ValueBytesMax)
        {
            Now = Node.Store.Now,
            Used = _used,
            IsRepeated = options.IsRepeated,
            UsesPieces = UsesPieces,
            ReplyBytesMax = options.ReplyBytesMax,
        };
        if (!_isGrouped && (!IsScript || _keys.Count == 0))
            return await CommitAsync(transaction);
        if (await transaction.BeginAsync() is { Bytes.IsEmpty: false } ofOtherNode)
            return ofOtherNode;

        // The turn has come on an event loop, and only a program is known to be small.
        if (options is { Program.IsEmpty: true, Origin: null })
            await Task.Yield();
        return await CommitAsync(transaction);
    }

    private long Enlarge(ResponseLease lease, long bytes)
    {
        long bytesMax = Node.Gate.Limits.ResponseBytesInFlightMax / 4, next = Math.Min(4 * bytes, bytesMax);
        if (bytes >= bytesMax)
            throw new RedisException($"ERR the reply would exceed {bytesMax} bytes. Request fewer keys at once.");
        return lease.TryHold(next) ? next : throw RedisException.Of(Node.Gate.Responses.Busy());
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> CommitAsync(KeyTransaction transaction)
    {
        await RunBodyAsync(transaction);
        if (_options.Origin is not null && transaction.Result.Bytes.Length > ProgramCodec.BytesMax)
            throw RedisException.Of(TransactionErrors.MustRunAlone);
        using EffectOrder.Place? place = transaction.Effects.Count == 0 ? null : Node.Effects.Take(_isGrouped ? [.. _used] : []);
        await transaction.CommitAsync();
        if (place is not null)
            await place.Turn.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        foreach (Func<ValueTask<Reply>> effect in transaction.Effects)
            await Atomic.ReplyOfAsync(effect);
        return transaction.Result;
    }

    private async ValueTask RunBodyAsync(KeyTransaction transaction)
    {
        _used.Clear();
        try
        {
            (client.Running, client.Database) = (transaction, _database);
            transaction.Result = await _body(transaction);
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
    }
}
