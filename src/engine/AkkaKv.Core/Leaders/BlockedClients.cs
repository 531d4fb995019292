using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The clients of all nodes that wait for an element in one group. The one that has waited longest is served first.</summary>
/// <remarks>A woken client gets a hold, and takes its element itself. So none is lost to a client that has left.</remarks>
internal sealed class BlockedClients(GroupKeys keys, LogName log, ulong term)
{
    // A woken client whose node hangs delays the other keys for so long.
    private static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(250);

    private readonly OrderedDictionary<ulong, Waiter> _byTransaction = [];

    // Each list is ordered by Since, and is not empty.
    private readonly Dictionary<StoreKey, List<Waiter>> _byKey = [];

    // The keys that may have an element for their clients, in the order of their changes, and those that could not be read yet.
    private readonly Queue<StoreKey> _due = new();
    private readonly HashSet<StoreKey> _isDue = [];
    private readonly List<StoreKey> _unread = [];

    // Redis serves one key after the other, which matters if a client waits for several keys or moves its element. The key of this
    // woken client then stays the first due one, and the others wait.
    private (LeaderTransaction Client, TimeSpan Until)? _turn;

    public bool IsEmpty => _byTransaction.Count == 0;

    public bool AreDue => _due.Count > 0 && !IsInTurn;

    private bool IsInTurn => _turn is { Client.Stage: not HoldStage.Ended };

    /// <summary>True while a command must wait, because the key's clients have not had their turn.</summary>
    /// <param name="holder">The command's transaction; null for none.</param>
    public bool ComeFirst(StoreKey key, LeaderTransaction? holder) => IsInTurn && holder != _turn!.Value.Client && _isDue.Contains(key);

    public bool Has(StoreKey key) => _byKey.Count > 0 && _byKey.ContainsKey(key);

    /// <summary>A renewal tries the keys again, because a plain write or an emptying changes them without the leader.</summary>
    public void Add(BlockTask task, TimeSpan now)
    {
        // A renewal may cross the notice that has ended its wait.
        if (keys.Holds.Find(task.Transaction.Number) is not null)
            return;
        TimeSpan since = _byTransaction.GetValueOrDefault(task.Transaction.Number)?.Since ?? now - task.Waited;
        Remove(task.Transaction.Number);
        var waiter = new Waiter(task, Array.ConvertAll(task.Steps, step => keys.Current(step.Key)), since, now + RenewTask.Lease);
        _byTransaction.Add(task.Transaction.Number, waiter);
        foreach (StoreKey key in waiter.Keys.Where((_, at) => task.Steps[at].Operation is not null).Distinct())
        {
            if (!_byKey.TryGetValue(key, out List<Waiter>? waiters))
                _byKey.Add(key, waiters = []);
            waiters.Insert(waiters.FindLastIndex(other => other.Since <= since) + 1, waiter);
            OnChanged(key);
        }
    }

    public void Remove(ulong transaction)
    {
        if (IsEmpty || !_byTransaction.Remove(transaction, out Waiter? waiter))
            return;
        foreach (StoreKey key in waiter.Keys)
        {
            if (_byKey.TryGetValue(key, out List<Waiter>? waiters) && waiters.Remove(waiter) && waiters.Count == 0)
                _byKey.Remove(key);
        }
    }

    /// <summary>The key has a new version, or its hold has ended.</summary>
    public void OnChanged(StoreKey key)
    {
        if (Has(key) && _isDue.Add(key))
            _due.Enqueue(key);
    }

    /// <summary>Wakes the first client of each changed key that would get a reply. It follows each request.</summary>
    public void Serve(IActorContext context)
    {
        while (AreDue)
        {
            if (Serve(context, _due.Peek()) is { } woken)
                _turn = woken.TakesTurn ? (woken.Client, context.Now + TurnMax) : null;
            if (!IsInTurn)
                _isDue.Remove(_due.Dequeue());
        }
    }

    /// <summary>Tries the keys again that had to be loaded or applied first.</summary>
    public void OnNews()
    {
        _unread.ForEach(OnChanged);
        _unread.Clear();
    }

    public void OnTick(CoordinatorCheck check)
    {
        _turn = check.Now < _turn?.Until ? _turn : null;
        for (int at = _byTransaction.Count - 1; at >= 0; at--)
        {
            (ulong number, Waiter waiter) = _byTransaction.GetAt(at);
            if (check.IsGone(waiter.Task.Transaction, waiter.Until))
                Remove(number);
        }
    }

    private (LeaderTransaction Client, bool TakesTurn)? Serve(IActorContext context, StoreKey key)
    {
        if (!Has(key) || keys.Holds.Find(key) is not null)
            return null;
        if (keys.Find(context, request: null, key, overwrites: false) is { } version)
            return Wake(context, key, version);
        if (!_unread.Contains(key))
            _unread.Add(key);
        return null;
    }

    // Queues whose clients each take from one key are served side by side.
    private bool NeedsTurns() => _due.Any(key => _byKey.GetValueOrDefault(key)?.Exists(static one => one.UsesOtherKeys) is true);

    private (LeaderTransaction Client, bool TakesTurn)? Wake(IActorContext context, StoreKey key, KeyVersion version)
    {
        (long now, CommandOperation? tried) = (keys.Clock.NowMillis(context), null);
        foreach (Waiter waiter in _byKey[key])
        {
            for (int at = 0; at < waiter.Keys.Length; at++)
            {
                // The workers of a queue all send the same command.
                if (waiter.Task.Steps[at].Operation is not CommandOperation command || !waiter.Keys[at].Equals(key)
                    || tried?.Parts.SequenceEqual(command.Parts, BytesComparer.Instance) is true
                    || !HasReply(context, key, version, tried = command, now))
                    continue;
                (var woken, bool takesTurn) = (new LeaderTransaction(waiter.Task.Transaction, now) { IsWoken = true }, NeedsTurns());
                Remove(woken.Id.Number);
                keys.Holds.Keep(woken, context.Now);
                keys.Holds.Take(woken, key);
                context.Send(woken.Id.Coordinator, new ClientWoken(woken.Id.Number, log, term, at));
                return (woken, takesTurn);
            }
        }

        return null;
    }

    // As in Redis, a value of another type wakes only the consumers of a group, which is gone.
    private bool HasReply(IActorContext context, StoreKey key, KeyVersion version, CommandOperation command, long now)
    {
        try
        {
            var reply = new Reply(key.IsStrong
                ? TryOnRegister(context, key, version, command, now)
                : keys.Runner.Try(context, key, version, command, now));
            return !reply.IsNull && (!reply.IsWrongType || command.Request.Name == StreamRead.GroupReadName);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return false;
        }
    }

    // The copy is dropped, so any version will do that is above the register's.
    private ReadOnlyMemory<byte> TryOnRegister(IActorContext context, StoreKey key, KeyVersion version, CommandOperation command, long now)
    {
        var copy = new RegisterCopy(key, new LeaderTransaction(default, now), keys.Registers);
        copy.Begin(context, version, (long)version.Register.Ballot + 1);
        return copy.Run(context, keys.Runner, command).TryGetValue(out OperationResult? result, out KvError? error)
            ? result.Reply
            : RedisException.Of(error).Reply.Bytes;
    }

    /// <param name="Keys">Those of the task's steps, in the present generation.</param>
    private sealed record Waiter(BlockTask Task, StoreKey[] Keys, TimeSpan Since, TimeSpan Until)
    {
        /// <summary>It waits for several keys, or for the source of a move, which it tries by LINDEX.</summary>
        public bool UsesOtherKeys { get; } = Task.Steps is not [{ Operation: CommandOperation { Request.Name: not "lindex" } }];
    }
}
