using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Transactions;

/// <summary>Lets a group run commands without a message: on copies of small values, or later if they need no reply.</summary>
/// <remarks>
/// Such writes reach the primary with the next step for their key, or with the commit. Each transaction is a *part*.
/// Invariant: a workspace has one owner. A response lends it to the member that has the turn, and that member's next request returns it.
/// Its public members use nothing of its event loop, so the member may use it on any thread.
/// </remarks>
public sealed class Workspace
{
    private const int UnsentCommandsMax = 256;

    // Past this no further part begins.
    private const int SharedBytesMax = 256 << 10;

    // The owner may be an event loop. More work would delay its other clients.
    private const int StepsOnCopiesMax = 64;

    private readonly OrderedDictionary<EntryKey, WorkspaceKey> _keys = [];

    // The keys with unsent writes, in the order of the first ones. Blocked clients are served in that order.
    private readonly List<WorkspaceKey> _unsent = [];
    private readonly List<WorkspaceKey> _withBlockedClients = [];
    private readonly int _valueBytesMax;
    private readonly RandomSource _random;

    // The first keys are those that a round has asked for.
    private int _taken;
    private (int FirstStep, int Steps, int FirstKey) _round;
    private long _writtenBytes;
    private bool _copiesNewKeys;

    internal Workspace(int valueBytesMax, TransactionLimits limits, RandomSource random)
    {
        (_valueBytesMax, _random) = (valueBytesMax, random);
        WrittenBytesMax = limits.WrittenBytesMaxOf(valueBytesMax);
    }

    /// <summary>It has the commands of an earlier transaction.</summary>
    public bool IsShared => Part > 0;

    // The primaries keep the changes in memory until the commit, except for the pieces of a large draft.
    private long WrittenBytesMax { get; }

    /// <summary>A key with blocked clients has changed. They come before any other transaction.</summary>
    private bool WakesClients => WakingPart is not null || _withBlockedClients.Exists(static key => key.WrittenIn is not null);

    /// <summary>Its members run again without deferred writes after a refusal, so that each gets its error in its place.</summary>
    internal bool DefersWrites { get; init; }

    /// <summary>The place of the running transaction in the group.</summary>
    internal int Part { get; private set; }

    /// <summary>The first part that has changed a key with blocked clients at the leader of a log; null for none.</summary>
    internal int? WakingPart { get; set; }

    internal int KeyCount => _keys.Count;

    internal IEnumerable<EntryKey> Keys => _keys.Keys;

    internal bool WantsCopies { get; private set; }

    /// <summary>The error of a command that has run on a draft.</summary>
    internal KvError? Failure { get; set; }

    /// <summary>False before the round for several declared keys. A key that is taken earlier cannot be given back in a deadlock.</summary>
    internal bool MayTakeAtOnce => _taken > 0 || _keys.Count <= 1;

    /// <summary>False when a command on a draft could overtake an unsent write in waking blocked clients.</summary>
    internal bool MayUseDrafts => DefersWrites && Failure is null && (_withBlockedClients.Count == 0 || _unsent.Count == 0);

    internal bool HasUnsent => _unsent.Count > 0;

    internal bool HasUntakenWrites => _taken < _keys.Count && _unsent.Count > 0;

    /// <summary>The keys on which a result depends; null for all.</summary>
    internal EntryKey[]? Used => _keys.Values.All(static key => key.IsUsed)
        ? null
        : [.. _keys.Values.Where(static key => key.IsUsed).Select(static key => key.Name)];

    /// <summary>Why it cannot commit. A deferred write shows its blocked clients only when its key is taken.</summary>
    internal KvError? Refusal => Failure is not null ? Failure
        : _writtenBytes > WrittenBytesMax ? TransactionErrors.TooManyWrites(WrittenBytesMax)
        : WakingPart < Part || (_withBlockedClients.Count > 0 && _withBlockedClients.Exists(key => key.WrittenIn < Part))
            ? TransactionErrors.MustRunAlone
        : null;

    /// <summary>Runs commands on the copies of their keys. A refusal is thrown, and must abort the transaction.</summary>
    /// <returns>Null when they must be sent.</returns>
    public ReadOnlyMemory<byte>[]? TryRun(IReadOnlyList<TransactionStep> steps)
    {
        if (!RunOnCopies(steps))
            return null;
        var replies = new ReadOnlyMemory<byte>[steps.Count];
        for (int at = 0; at < replies.Length; at++)
            replies[at] = RunOnCopy(steps[at]);
        return replies;
    }

    /// <summary>Takes writes whose replies are not needed. If one of them fails later, so does the attempt.</summary>
    /// <returns>False when the caller must run them. A copy can show that a write changes nothing, which saves its intent.</returns>
    public bool TryDefer(IReadOnlyList<TransactionStep> steps)
    {
        if (!DefersWrites || _keys.Count - _taken > 2 * TransactionLimits.SharedKeysMax || RunOnCopies(steps))
            return false;
        for (int at = 0; at < steps.Count; at++)
        {
            if (!MayWait(_keys.GetValueOrDefault(steps[at].Key), steps[at]))
                return false;
        }

        Defer(steps);
        return true;
    }

    /// <summary>Begins a further transaction that shares the commit.</summary>
    /// <returns>False when it must wait for the next one.</returns>
    public bool TryBeginPart()
    {
        if (WakesClients || _writtenBytes >= SharedBytesMax)
            return false;
        Part++;
        return true;
    }

    /// <param name="isShared">Several members would each wait for a round, so copies pay for them too.</param>
    internal void Declare(TransactionAttempt attempt, bool isShared)
    {
        bool wantsCopies = attempt.Style == TransactionStyle.Interactive || (isShared && attempt.Style == TransactionStyle.Listed);
        WantsCopies |= wantsCopies;
        _keys.EnsureCapacity(attempt.Keys.Count);
        foreach (EntryKey name in attempt.Keys)
            KeyOf(name).WantsCopy |= wantsCopies;
    }

    internal void BeginTurn(TransactionAttempt attempt) => _copiesNewKeys = attempt.Style == TransactionStyle.Interactive;

    internal void Defer(IReadOnlyList<TransactionStep> writes)
    {
        for (int at = 0; at < writes.Count; at++)
            Postpone(UseAtPrimary(writes[at]), writes[at]);
    }

    /// <summary>A round has the unsent writes of its keys, then the steps, and then one step that takes each new key.</summary>
    internal List<TransactionStep> RoundOf(IReadOnlyList<TransactionStep> steps, Predicate<EntryKey> needsCopy)
    {
        List<TransactionStep> round = _withBlockedClients.Count > 0 ? TakeUnsent() : new(steps.Count + (2 * (_keys.Count - _taken)));
        for (int at = _taken; at < _keys.Count; at++)
            MoveUnsent(_keys.GetAt(at).Value, round);
        for (int at = 0; at < steps.Count; at++)
            MoveUnsent(UseAtPrimary(steps[at]), round);
        _unsent.RemoveAll(static key => key.Unsent.Count == 0);
        _round = (round.Count, steps.Count, _taken);
        for (int at = 0; at < steps.Count; at++)
            round.Add(steps[at] with { Part = Part });
        for (; _taken < _keys.Count; _taken++)
        {
            WorkspaceKey key = _keys.GetAt(_taken).Value;
            Request? dump = key.WantsCopy && needsCopy(key.Name)
                ? TransactionSteps.DumpRequest(key.Name.Name, TransactionSteps.CopyBytesMax)
                : null;
            round.Add(new TransactionStep(key.Name, dump is null ? null : new CommandOperation(dump.Parts, IsResp3: false)));
        }

        return round;
    }

    /// <summary>The replies to the steps of the last round.</summary>
    internal KvResult<ReadOnlyMemory<byte>[]> Take(IReadOnlyList<ReadOnlyMemory<byte>> replies, TransactionCoordinator coordinator)
    {
        (int first, int steps, int firstKey) = _round;
        Invariant.Require(replies.Count == first + steps + _taken - firstKey, "each step has a reply", replies.Count);
        for (int at = 0; at < first; at++)
        {
            if (new Reply(replies[at]) is { IsError: true } refusal)
                return TransactionErrors.Refused(refusal.Text);
        }

        for (int at = firstKey; at < _taken; at++)
        {
            WorkspaceKey key = _keys.GetAt(at).Value;
            if (new Reply(replies[first + steps + at - firstKey]) is { Bytes.IsEmpty: false, IsNull: false, IsError: false } dump)
                key.Dump = dump;
            if (coordinator.HasBlockedClients(key.Name))
                _withBlockedClients.Add(key);
        }

        return steps == 0 ? [] : replies.Skip(first).Take(steps).ToArray();
    }

    /// <summary>A key is held, so no round needs to take it.</summary>
    internal void OnHeld(WorkspaceKey key, Participant held)
    {
        key.Held = held;
        while (_taken < _keys.Count && _keys.GetAt(_taken).Value.Held is not null)
            _taken++;
    }

    /// <summary>A command will run on the draft of a key.</summary>
    /// <returns>The writes that must run before it.</returns>
    internal TransactionStep[] UseDraft(WorkspaceKey key)
    {
        (key.Dump, key.IsUsed, TransactionStep[] earlier) = (null, true, [.. key.Unsent]);
        if (earlier.Length > 0)
            _unsent.Remove(key);
        key.Unsent.Clear();
        return earlier;
    }

    /// <summary>The unsent writes, for a coordinator whose writes take their own keys.</summary>
    internal List<TransactionStep> TakeRound()
    {
        _taken = _keys.Count;
        return TakeUnsent();
    }

    internal List<TransactionStep> TakeUnsent()
    {
        List<TransactionStep> all = [];
        foreach (WorkspaceKey key in _unsent)
            MoveUnsent(key, all);
        _unsent.Clear();
        return all;
    }

    private static void MoveUnsent(WorkspaceKey key, List<TransactionStep> round)
    {
        round.AddRange(key.Unsent);
        key.Unsent.Clear();
    }

    // The others depend on chance, or on how the value is stored.
    private static bool RunsAlike(CommandOperation command) =>
        command is { Command: not null, Request.Name: not ("spop" or "memory" or "hscan" or "sscan" or "zscan") };

    private bool MayWait(WorkspaceKey? key, TransactionStep step) => step.Command!.Bytes <= TransactionLimits.DeferredBytesMax
        && key is not { Unsent.Count: >= UnsentCommandsMax } && _writtenBytes <= WrittenBytesMax;

    private bool RunOnCopies(IReadOnlyList<TransactionStep> steps)
    {
        for (int at = 0; at < steps.Count; at++)
        {
            if (_keys.GetValueOrDefault(steps[at].Key) is not { Dump: not null } key
                || !MayWait(key, steps[at]) || !RunsAlike(steps[at].Command!))
                return false;
        }

        return steps.Count <= StepsOnCopiesMax;
    }

    private ReadOnlyMemory<byte> RunOnCopy(TransactionStep step)
    {
        (WorkspaceKey key, CommandOperation command) = (_keys[step.Key], step.Command!);
        KeyState copy = key.Copy ??= TransactionSteps.StateOf(key.Dump!.Value, _valueBytesMax, _random.Draw);
        (StoredValue? before, copy.Resp, key.IsUsed) = (copy.Value, new RespVersion(command.IsResp3), true);
        Reply reply = command.Command!.ApplyOrRefuse(copy, command.Request);
        if (ReferenceEquals(before, copy.Value))
            return reply.Bytes;
        NoteWrite(key, command);
        Postpone(key, step);
        return reply.Bytes;
    }

    private WorkspaceKey UseAtPrimary(TransactionStep step)
    {
        WorkspaceKey key = KeyOf(step.Key);
        (key.Dump, key.IsUsed) = (null, true);
        if (step.Command is { Request.Name: not PieceSteps.AddName } write && (write.Command?.Writes ?? RegisterSteps.MayWrite(write)))
            NoteWrite(key, write);
        return key;
    }

    internal void NoteWrite(WorkspaceKey key, CommandOperation write) =>
        (key.WrittenIn, _writtenBytes) = (key.WrittenIn ?? Part, _writtenBytes + write.Bytes);

    private void Postpone(WorkspaceKey key, TransactionStep write)
    {
        if (key.Unsent.Count == 0)
            _unsent.Add(key);
        key.Unsent.Add(write with { Part = Part });
    }

    internal WorkspaceKey KeyOf(EntryKey name)
    {
        if (!_keys.TryGetValue(name, out WorkspaceKey? key))
            _keys.Add(name, key = new WorkspaceKey(name) { WantsCopy = _copiesNewKeys });
        return key;
    }
}
