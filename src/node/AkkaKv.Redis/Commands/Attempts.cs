using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the attempts that the core plans for a transaction of a client.</summary>
/// <param name="keys">The keys that it will probably use.</param>
internal sealed class Attempts(RedisClient client, IEnumerable<EntryKey> keys)
{
    private readonly HashSet<EntryKey> _used = [];
    private readonly int _database = client.Database;
    private EntryKey[] _keys = [.. new HashSet<EntryKey>(keys.Where(static key => key.CanExist))];
    private Func<KeyTransaction, ValueTask<Reply>> _body = null!;
    private AttemptOptions _options = client.Forwarded ?? OptionsOf(client);
    private AttemptPlan _plan;

    /// <summary>Its first attempt holds no key.</summary>
    public bool OnlyReads { get; init; }

    /// <inheritdoc cref="AttemptOptions.IsInteractive"/>
    public bool IsScript { get; init; }

    /// <inheritdoc cref="AttemptOptions.IsBlind"/>
    public bool IsBlind { get; init; }

    /// <summary>The few small writes that are its whole body, whose reply is OK; null for another body.</summary>
    public KeyStep[]? Writes { get; init; }

    /// <inheritdoc cref="KeyTransaction.UsesPieces"/>
    public bool UsesPieces { get; init; }

    /// <summary>It has more commands than one round takes.</summary>
    public bool IsLarge { get; init; }

    /// <summary>What another node needs to compute the reply of the body; null when it must run here.</summary>
    public (ProgramKind Kind, IReadOnlyList<Request> Requests)? Program { get; init; }

    /// <summary>The attempt in which a blocked client has got its key; null for none.</summary>
    public ICommandTransaction? Woken { get; init; }

    private RedisNode Node => client.Node;

    private TransactionTraits Traits => new()
    {
        OnlyReads = OnlyReads,
        IsScript = IsScript,
        UsesPieces = UsesPieces,
        IsLarge = IsLarge,
        IsWoken = Woken is not null,
        HasOwnOptions = client.Options != RequestOptions.Default,
        IsForwarded = _options.Origin is not null,
    };

    public static AttemptOptions OptionsOf(RedisClient client) => new(client.Options, client.Node.Store.Time);

    /// <summary>Runs a body and commits its changes. Inside another transaction it joins that one.</summary>
    /// <param name="body">Runs again after a conflict. It throws a <see cref="RedisException"/> to abort.</param>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<Reply> RunAsync(Func<KeyTransaction, ValueTask<Reply>> body)
    {
        if (client.Running is { } running)
            return await body(running);
        using IDisposable? turn = _keys.Length > TransactionLimits.RoundCommandsMax ? await AwaitTurnAsync() : null;
        (_body, long began) = (body, Node.Clock.GetTimestamp());
        _plan = Node.Commands.Plan(Traits, _keys);
        if (client.Forwarded is not null)
        {
            // The client's own node decides about further attempts.
            client.Forwarded = null;
            return _plan.MayShare ? await AttemptAsync() : throw RedisException.Of(TransactionErrors.MustRunAlone);
        }

        using ResponseLease lease = Node.Gate.Responses.Open();
        while (true)
        {
            try
            {
                return await AttemptAsync();
            }
            catch (RedisException error) when (error.Refusal is not null)
            {
                PlanAfter(error, Node.Clock.GetElapsedTime(began));
                if (_plan.Next == NextAttempt.WithLargerReplies)
                    _options = _options with { ReplyBytesMax = await EnlargeAsync(lease, _options.ReplyBytesMax) };
                await Task.Delay(_plan.Pause, Node.Clock).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            // An element that is taken for a client that has left is lost.
            if (Woken is not null)
                client.Closed.ThrowIfCancellationRequested();
        }
    }

    private ValueTask<IDisposable> AwaitTurnAsync()
    {
        TransactionLimits limits = Node.Commands.TransactionLimits;
        return _keys.Length <= limits.Keys
            ? Node.LargeTransactions.AwaitAsync(_keys.Length, limits)
            : throw RedisException.Of(limits.TooManyKeys());
    }

    /// <exception cref="RedisException">No further attempt follows.</exception>
    private void PlanAfter(RedisException error, TimeSpan elapsed)
    {
        var refused = new RefusedAttempt(error.Refusal!.Value, elapsed)
        {
            AsksForPieces = error.AsksForPieces,
            SinceOutage = client.GaveUpAt is { } last ? Node.Clock.GetElapsedTime(last) : null,
            IsAbandoned = client.Closed.IsCancellationRequested || Node.Stopping.IsCancellationRequested,
        };
        _keys = [.. _keys.Union(_used)];
        _plan = Node.Commands.After(_plan, refused, _keys, client.Options);
        switch (_plan.Next)
        {
            case NextAttempt.None: throw error;
            case NextAttempt.NoneInOutage: client.GaveUpAt = Node.Clock.GetTimestamp(); throw error;
            case NextAttempt.NoneForConflicts: throw RedisException.Of(TransactionErrors.Contended());
            default: break;
        }
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> AttemptAsync()
    {
        using GatePlace place = Node.Admit();
        client.Database = _database;
        AttemptOptions options = _options with
        {
            // Its first round takes all of these. A larger transaction takes its keys in further rounds.
            Keys = _keys.Length <= TransactionLimits.RoundCommandsMax ? _keys : _keys[..1],
            IsOptimistic = _plan.IsOptimistic,
            IsRepeated = _plan.IsRepeated || _options.IsRepeated,
            IsInteractive = IsScript,
            IsBlind = IsBlind,
            WritesOneKey = _keys.Length == 1 && Program?.Requests.All(ScriptCommands.MayWriteOneKey) is true,
            MayShare = _plan.MayShare,
            Program = _plan.MayForward && Program is var (kind, requests) ? ProgramCodec.Encode(client, kind, requests) : default,
        };
        ICommandTransaction core = (options.IsRepeated ? null : Woken) ?? Node.Commands.Begin(options);
        using var transaction = new KeyTransaction(core, options, Node.Api.Limits.ValueBytesMax)
        {
            Now = Node.Store.Now,
            Used = _used,
            Gate = Node.Gate,
            Limits = Node.Commands.TransactionLimits,
            UsesPieces = _plan.UsesPieces,
        };
        if (!_plan.MayShare && (!IsScript || _keys.Length == 0))
            return await CommitAsync(transaction);
        if (_plan.MayShare && Writes?.Length == _keys.Length)
            return await transaction.WriteAsync(Writes);
        if (await transaction.BeginAsync() is { Bytes.IsEmpty: false } ofOtherNode)
            return await Node.Channels.Committed.UnpackAsync(ofOtherNode);

        if (options.Keys.Count < _keys.Length)
            await transaction.TakeAsync(_keys);

        // The turn has come on an event loop, and only a program is known to be small.
        if (options is { Program.IsEmpty: true, Origin: null })
            await Task.Yield();
        return await CommitAsync(transaction);
    }

    private async ValueTask<long> EnlargeAsync(ResponseLease lease, long bytes)
    {
        // The largest bitmap has a quarter, and its copy has a header.
        long bytesMax = (Node.Gate.Limits.ResponseBytesInFlightMax / 4) + ResponseBudget.SmallBytes, next = Math.Min(4 * bytes, bytesMax);
        if (bytes >= bytesMax)
            throw new RedisException($"ERR the reply would exceed {bytesMax} bytes. Request fewer keys at once.");
        return await Node.Gate.Responses.TryHoldInTurnAsync(lease, next, client.Options.Timeout)
            ? next
            : throw RedisException.Of(Node.Gate.Responses.NoTurn(client.Options.Timeout));
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> CommitAsync(KeyTransaction transaction)
    {
        await RunBodyAsync(transaction);
        Reply reply = transaction.Result;
        if (transaction.Messages is [_, ..] messages)
            transaction.Result = CommittedMessages.Pack(reply, messages);
        if (_options.Origin is not null && transaction.Result.Bytes.Length > AttemptOptions.ProgramBytesMax)
            throw RedisException.Of(TransactionErrors.MustRunAlone);
        using EffectOrder.Place? place = transaction.Effects.Count == 0 ? null : Node.Effects.Take(_plan.MayShare ? [.. _used] : []);
        await transaction.CommitAsync();
        if (place is not null)
            await place.Turn.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        foreach (Func<ValueTask<Reply>> effect in transaction.Effects)
            await Atomic.ReplyOfAsync(effect);
        return reply;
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
