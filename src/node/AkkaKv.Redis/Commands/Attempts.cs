using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>A transaction of a client. It runs the attempts that the core decides.</summary>
/// <param name="keys">The keys that it will probably use.</param>
internal sealed class Attempts(RedisClient client, IEnumerable<EntryKey> keys) : ITransactionBody
{
    private const int ComparedKeysMax = 12;

    private readonly HashSet<EntryKey> _used = [];
    private readonly int _database = client.Database;
    private Func<KeyTransaction, ValueTask<Reply>> _body = null!;
    
    // Null until an attempt has needed more than the usual size of replies.
    private ResponseLease? _lease;
    private Reply _reply;

    // Those of the present attempt.
    private AttemptOptions _options = null!;

    /// <summary>Its first attempt holds no key.</summary>
    public bool OnlyReads { get; init; }

    /// <inheritdoc cref="AttemptOptions.IsInteractive"/>
    public bool IsInteractive { get => field || RunsLua; init; }

    /// <summary>Its body has a script, whose exceptions stop it.</summary>
    public bool RunsLua { get; init; }

    /// <summary>Its body needs replies before its last command, as that of a script does.</summary>
    public bool HasRounds { get; init; }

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
        IsLarge = IsLarge,
        HasRounds = (IsInteractive || HasRounds) && Program is not null,
        IsWoken = Woken is not null,
        HasOwnOptions = client.Options != RequestOptions.Default,

        // The largest bitmap has a quarter, and its copy has a header.
        EnlargedReplyBytesMax = (Node.Gate.Limits.ResponseBytesInFlightMax / 4) + ResponseBudget.SmallBytes,
    };

    public static AttemptOptions OptionsOf(RedisClient client) => new(client.Options, client.Node.Store.Time);

    /// <summary>Runs a body and commits its changes. Inside another transaction it joins that one.</summary>
    /// <param name="body">
    /// Runs again after a conflict. An error after its first write must end the transaction, as <see cref="KeyTransaction.Fail"/> does.
    /// </param>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<Reply> RunAsync(Func<KeyTransaction, ValueTask<Reply>> body)
    {
        if (client.Running is { } running)
            return await body(running);
        EntryKey[] distinct = DistinctOf(keys);
        _options = (client.Forwarded ?? OptionsOf(client)) with { Keys = distinct, IsInteractive = IsInteractive, UsesPieces = UsesPieces };
        using IDisposable? turn = distinct.Length > TransactionLimits.RoundCommandsMax ? await AwaitTurnAsync(distinct.Length) : null;
        (_body, client.Forwarded) = (body, null);
        KvError? error;
        bool isOutage;
        try
        {
            (error, isOutage) = await Node.Commands.TransactAsync(this, Traits, _options, Node.Clock);
        }
        finally
        {
            _lease?.Dispose();
        }

        if (isOutage)
            client.GaveUpAt = Node.Clock.GetTimestamp();
        if (error?.Code == KvErrorCode.ObjectTooLarge && _options.Origin is null)
            throw new RedisException($"ERR the reply would exceed {Traits.EnlargedReplyBytesMax} bytes. Request fewer keys at once.");
        return error is null ? _reply : throw RedisException.Of(error);
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<FailedAttempt?> AttemptAsync(AttemptOptions options)
    {
        if (options.ReplyBytesMax > _options.ReplyBytesMax
            && !await Node.Gate.Responses.TryHoldInTurnAsync(
                _lease ??= Node.Gate.Responses.Open(), options.ReplyBytesMax, client.Options.Timeout))
            throw RedisException.Of(Node.Gate.Responses.NoTurn(client.Options.Timeout));

        // An element that is taken for a client that has left is lost.
        if (Woken is not null)
            client.Closed.ThrowIfCancellationRequested();
        try
        {
            _options = options;
            _reply = await RunAttemptAsync(options.Keys);
            return null;
        }
        catch (RedisException error) when (error.Refusal is { } refusal)
        {
            return new(refusal)
            {
                Used = _used,
                SinceOutage = client.GaveUpAt is { } last ? Node.Clock.GetElapsedTime(last) : null,
                IsAbandoned = client.Closed.IsCancellationRequested || Node.Stopping.IsCancellationRequested,
            };
        }
    }

    private static EntryKey[] DistinctOf(IEnumerable<EntryKey> keys)
    {
        // Most transactions have a few keys, and each of them once. Comparing these is cheaper than hashing them.
        EntryKey[] all = keys as EntryKey[] ?? [.. keys];
        bool areDistinct = all.Length <= ComparedKeysMax;
        for (int at = 0; at < all.Length && areDistinct; at++)
            areDistinct = all[at].CanExist && Array.IndexOf(all, all[at], 0, at) < 0;
        return areDistinct ? all : [.. new HashSet<EntryKey>(all.Where(static key => key.CanExist))];
    }

    private ValueTask<IDisposable> AwaitTurnAsync(int keyCount)
    {
        TransactionLimits limits = Node.Commands.TransactionLimits;
        return keyCount <= limits.Keys
            ? Node.LargeTransactions.AwaitAsync(keyCount, limits)
            : throw RedisException.Of(limits.TooManyKeys());
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> RunAttemptAsync(EntryKey[] all)
    {
        using GatePlace place = Node.Admit();
        client.Database = _database;
        bool isOneRequest = _options.MayShare && Writes?.Length == all.Length;
        bool hasProgram = _options.MayForward && !isOneRequest;
        AttemptOptions options = _options with
        {
            // Its first round takes all of these. A larger transaction takes its keys in further rounds.
            Keys = all.Length <= TransactionLimits.RoundCommandsMax ? all : all[..1],
            Program = hasProgram && Program is var (kind, requests) ? ProgramCodec.Encode(client, kind, requests) : default,
        };
        ICommandTransaction core = (options.IsRepeated ? null : Woken) ?? Node.Commands.Begin(options);
        using var transaction = new KeyTransaction(core, options, Node.Api.Limits.ValueBytesMax)
        {
            Now = Node.Store.Now,
            Used = _used,
            Gate = Node.Gate,
            Limits = Node.Commands.TransactionLimits,
        };
        if (!options.MayShare && (!IsInteractive || all.Length == 0))
            return await CommitAsync(transaction);
        if (isOneRequest)
            return await transaction.WriteAsync(Writes!);
        if (await transaction.BeginAsync() is { Bytes.IsEmpty: false } ofOtherNode)
            return await Node.Channels.Committed.UnpackAsync(ofOtherNode);

        if (options.Keys.Length < all.Length)
            await transaction.TakeAsync(all);

        // The turn has come on an event loop, and only a program is known to be small.
        if (options is { Program.IsEmpty: true, Origin: null })
            await Task.Yield();
        return await CommitAsync(transaction);
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> CommitAsync(KeyTransaction transaction)
    {
        RedisException? ofCommand = await RunBodyAsync(transaction);
        Reply reply = transaction.Result;
        if (transaction.Messages is [_, ..] messages)
            transaction.Result = CommittedMessages.Pack(reply, messages);
        if (_options.Origin is not null && transaction.Result.Bytes.Length > AttemptOptions.ProgramBytesMax)
            throw RedisException.Of(TransactionErrors.MustRunAlone);
        using EffectOrder.Place? place = transaction.Effects.Count == 0 ? null : Node.Effects.Take(_options.MayShare ? [.. _used] : []);
        await transaction.CommitAsync();
        if (place is not null)
            await place.Turn.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        foreach (Func<ValueTask<Reply>> effect in transaction.Effects)
            await Atomic.ReplyOfAsync(effect);
        return ofCommand is null ? reply : throw ofCommand;
    }

    /// <returns>The error of the command, such as WRONGTYPE. Like any reply it is true only after the commit. Null for none.</returns>
    private async ValueTask<RedisException?> RunBodyAsync(KeyTransaction transaction)
    {
        _used.Clear();
        bool followsOthers = transaction.IsShared;
        try
        {
            (client.Running, client.Database) = (transaction, _database);
            transaction.Result = await _body(transaction);
        }
        catch (RedisException error) when (_options.MayShare && !RunsLua && !error.EndsTransaction && transaction.Failure is null)
        {
            transaction.Result = error.Reply;
            return error;
        }
        catch (RedisException error)
        {
            transaction.Fail(error);
        }
        finally
        {
            client.Running = null;
        }

        // The changes of the earlier clients may have caused the failure, and they are dropped now. A stopped script stays stopped.
        return transaction.Failure is not { } failure ? null
            : followsOthers && !RunsLua && failure.Refusal is null ? throw RedisException.Of(TransactionErrors.MustRunAlone)
            : throw failure;
    }
}
