using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <summary>Commands that arrive on a node while an earlier one waits for their key. They share its turn, read and write.</summary>
internal sealed class UnorderedBatch(OrderedCall first, int valueBytesMax)
{
    /// <summary>Bounds a value and a command. A larger value stays at its owner, which runs one command at a time.</summary>
    public const int BytesMax = 16 << 10;

    private const int FollowersMax = 62;

    private readonly List<(OrderedCall Call, TimeSpan Deadline)> _followers = [];

    // It has run the first command, and then the first followers. Null while none of them can have had an effect.
    private CommandRun? _run;

    public bool HasFollowers => _followers.Count > 0;

    private OrderedCall First => first;

    /// <returns>A new batch that the call leads; null when it has joined one, whose coordinator answers it.</returns>
    public static UnorderedBatch? OpenOrJoin(IActorContext context, OrderedCall call, int valueBytesMax, TimeSpan deadline)
    {
        if (OpenOf(context).GetValueOrDefault(call.Plan.Key) is not { _followers.Count: < FollowersMax } open
            || open.First.Request.Options != call.Request.Options || open.First.Plan.Ring != call.Plan.Ring)
            return OpenOf(context)[call.Plan.Key] = new UnorderedBatch(call, valueBytesMax);
        open._followers.Add((call, deadline));
        return null;
    }

    /// <summary>A command that arrives after the read has begun must not use it.</summary>
    public void Close(IActorContext context)
    {
        if (OpenOf(context).GetValueOrDefault(first.Plan.Key) == this)
            OpenOf(context).Remove(first.Plan.Key);
    }

    /// <returns>The reply of the first command, and the write of all.</returns>
    public CommandEffect Run(IActorContext context, EntrySnapshot entry)
    {
        _run = new CommandRun(entry.Siblings, context.ClusterNow.ToUnixTimeMilliseconds(), valueBytesMax, context.Random)
        {
            IsUnordered = true,
        };
        _run.Run((CommandOperation)first.Operation);
        while (_run.TakesMore && _run.Count <= _followers.Count)
            _run.Run((CommandOperation)_followers[_run.Count - 1].Call.Operation);
        PutRequest? put = _run.IsChanged ? _run.ToPut(wasWritten: entry.Context is not null) : null;
        return new(_run.ResultOf(0, OperationResult.Nothing).Reply, _run.Merges, _run.IsChanged, put, SiblingsReplaced: 0);
    }

    /// <summary>Lets each follower run alone, because the value or the shared write is too large, or was refused.</summary>
    public void Dissolve(IActorContext context)
    {
        _run = null;
        Restart(context, from: 0, isAlone: true);
    }

    /// <summary>Answers the followers that have run. The others wait for another turn.</summary>
    /// <returns>The response to the first command.</returns>
    public GatewayOperationResponse End(IActorContext context, GatewayOperationResponse shared)
    {
        Close(context);
        int ran = _run?.Count - 1 ?? 0;
        for (int at = 0; at < ran; at++)
            _followers[at].Call.End(context, ResponseOf(at + 1), latency: null);
        Restart(context, from: ran, isAlone: false);
        return ResponseOf(0);

        GatewayOperationResponse ResponseOf(int index) =>
            _run is not null && shared.Result.ValueOrDefault is { } done ? shared with { Result = _run.ResultOf(index, done) } : shared;
    }

    private static Dictionary<StoreKey, UnorderedBatch> OpenOf(IActorContext context) =>
        context.Shared.Find<Dictionary<StoreKey, UnorderedBatch>>() ?? context.Shared.Add(new Dictionary<StoreKey, UnorderedBatch>());

    private void Restart(IActorContext context, int from, bool isAlone)
    {
        foreach ((OrderedCall call, TimeSpan deadline) in _followers.Skip(from))
            context.Spawn(ActorRole.Request, new UnorderedCoordinator(call, valueBytesMax, deadline) { IsAlone = isAlone });
        _followers.Clear();
    }
}
