using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Transactions;

/// <summary>Copies of the small values that a transaction holds at other nodes. A command on one needs no message.</summary>
/// <remarks>
/// Invariant: a copy is what its leader's would be after the key's unsent writes. The leader repeats these at the time that the dump
/// names, so they have the same effect there.
/// </remarks>
internal sealed class ValueCopies(int valueBytesMax, RandomSource random)
{
    // The owner may be an event loop. More work would delay its other clients.
    private const int StepsMax = 64;
    private const int GrownBytesMax = 64 << 10;

    // By each key for which a copy was asked. Null when its commands must run at its leader.
    private readonly Dictionary<EntryKey, Copy?> _byKey = [];
    private readonly HashSet<EntryKey> _used = [];

    /// <returns>The step that brings the copy of a key; null if one was asked for before, or too many.</returns>
    public TransactionStep? AskFor(EntryKey key) => _byKey.Count < 2 * TransactionLimits.SharedKeysMax && _byKey.TryAdd(key, null)
        ? new(key, new CommandOperation(TransactionSteps.DumpRequest(key.Name, TransactionSteps.CopyBytesMax).Parts, IsResp3: false))
        {
            IsAhead = true,
        }
        : null;

    public void Add(EntryKey key, Reply dump) => _byKey[key] = dump is { IsNull: false, IsError: false } ? new Copy(dump) : null;

    public bool Has(EntryKey key) => _byKey.GetValueOrDefault(key) is not null;

    /// <summary>A command has run on its copy.</summary>
    public bool IsUsed(EntryKey key) => _used.Contains(key);

    /// <summary>These steps run at their leaders, so the copies that they may change are outdated.</summary>
    public void OnSent(IReadOnlyList<TransactionStep> steps)
    {
        for (int at = 0; at < steps.Count && _byKey.Count > 0; at++)
        {
            if (steps[at].Command is { IsRead: false } && Has(steps[at].Key))
                _byKey[steps[at].Key] = null;
        }
    }

    public bool MayRun(IReadOnlyList<TransactionStep> steps) =>
        _byKey.Count > 0 && steps.Count is > 0 and <= StepsMax && steps.All(step => RunsAlike(step.Command) && Has(step.Key));

    /// <returns>Null when only the leader can tell the reply. The copy is then gone.</returns>
    public (Reply Reply, bool IsChange)? Run(TransactionStep step)
    {
        if (_byKey[step.Key] is not { } copy)
            return null;
        _used.Add(step.Key);
        KeyState state = copy.State ??= TransactionSteps.StateOf(copy.Dump, valueBytesMax, random.Draw);
        (StoredValue? before, state.Resp) = (state.Value, new RespVersion(step.Command!.IsResp3));
        try
        {
            Reply reply = step.Command.Command!.ApplyOrRefuse(state, step.Command.Request);
            if (state.Value?.Size > GrownBytesMax)
                _byKey[step.Key] = null;
            return (reply, !ReferenceEquals(before, state.Value));
        }
        catch (RedisException)
        {
            _byKey[step.Key] = null;
            return null;
        }
    }

    // The others depend on chance, or on how the value is stored.
    private static bool RunsAlike(CommandOperation? command) => command is
    {
        Command.IsInternal: false, IsScript: false, Request.Name: not ("spop" or "memory" or "object" or "hscan" or "sscan" or "zscan"),
    };

    private sealed class Copy(Reply dump)
    {
        public Reply Dump => dump;

        /// <summary>The first command decodes the dump, because many declared keys are never used.</summary>
        public KeyState? State { get; set; }
    }
}
