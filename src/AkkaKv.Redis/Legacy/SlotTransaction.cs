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

    public override async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        var replies = new Reply[steps.Count];
        foreach ((int index, (EntryKey key, Request request, RespVersion resp)) in steps.Index())
        {
            KeyState state = await StateOfAsync(key);
            state.Resp = resp;
            replies[index] = KeyCommand.ByName[request.Name].Apply(state, request);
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
