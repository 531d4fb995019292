using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Legacy;

/// <summary>A transaction without primaries. It runs on this node, and the node of its slot writes the keys if none has changed.</summary>
internal sealed class SlotTransaction(KeyStore store, OperationRunner router, RequestGate gate, RequestOptions options) : KeyTransaction
{
    private readonly OrderedDictionary<EntryKey, KeyReading> _readings = [];
    private readonly List<ResponseLease> _leases = [];

    public override IEnumerable<EntryKey> Keys => _readings.Keys;

    /// <summary>Null when the node of one slot can order all these keys.</summary>
    public static RedisException? RefusalOf(IReadOnlyList<EntryKey> keys) => keys.Count <= KeyOperation.KeysMax
        && keys.All(key => HashSlot.Of(key.Name.Span) == HashSlot.Of(keys[0].Name.Span)) ? null : Scattered;

    private static RedisException Scattered => new(
        "CROSSSLOT Where commands are not ordered (docs/concepts/guarantees.md), a transaction must have at most "
        + $"{KeyOperation.KeysMax} keys, in one database and one slot. "
        + "Give them the same tag, as in {user}:a and {user}:b, or use a pipeline without MULTI.");

    public override async ValueTask<string[]> VersionsAsync(IReadOnlyList<EntryKey> keys, bool isLast)
    {
        await ReadAsync(keys);
        return [.. keys.Select(key => _readings[key].Version)];
    }

    public override async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        var replies = new Reply[steps.Count];
        foreach ((int index, (EntryKey key, Request request, RespVersion resp)) in steps.Index())
        {
            KeyState state = await StateOfAsync(key);
            state.Resp = resp;
            replies[index] = KeyCommand.ByName[request.Name].ApplyOrRefuse(state, request);
        }

        return replies;
    }

    public override async ValueTask<KeyState[]> ReadAsync(IReadOnlyList<EntryKey> keys)
    {
        var states = new KeyState[keys.Count];
        foreach ((int index, EntryKey key) in keys.Index())
            states[index] = store.StateOf((await StateOfAsync(key)).Value, Now);
        return states;
    }

    public override async ValueTask CommitAsync()
    {
        Request[] writes =
            [.. _readings.Where(static one => one.Value.State.IsChanged).Select(static one => WriteOf(one.Key, one.Value.State.Value))];
        if (writes.Length == 0 && _readings.Count < 2)
            return;
        UsedKey[] keys = [.. _readings.Select(static one => new UsedKey(one.Key, one.Value.Version))];
        if ((await router.RunAsync(new KeyOperation(keys, options, Resp: default, writes) { IsTransaction = true })).IsNull)
            throw RedisException.Of(OrderErrors.Changed());
    }

    public override void Dispose() => _leases.ForEach(static lease => lease.Dispose());

    private async ValueTask<KeyState> StateOfAsync(EntryKey key)
    {
        if (_readings.TryGetValue(key, out KeyReading? known))
            return known.State;
        if (RefusalOf([.. Keys, key]) is not null || Keys.Any(other => other.Bucket != key.Bucket))
            throw Fail(Scattered);
        try
        {
            _leases.Add(gate.Responses.Open());
            _readings.Add(key, await store.ReadAsync(key, options, _leases[^1]));
        }
        catch (RedisException error)
        {
            throw Fail(error);
        }

        // The read has ended on an event loop.
        await Task.Yield();
        return _readings[key].State;
    }
}
