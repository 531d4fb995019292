using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>The keys of a <see cref="TransactionCoordinator"/>, in the order of their first use, and its steps for each.</summary>
internal sealed class Participants(TransactionId id, TransactionAttempt attempt, KeyCalls calls)
{
    private readonly OrderedDictionary<StoreKey, Participant> _byKey = [];
    private readonly Dictionary<string, long> _generations = [];
    private int _requests;
    private int _steps;
    private long _nameBytes;

    // Those of the present request; null before the first.
    private ReadOnlyMemory<byte>[]? _replies;

    public IReadOnlyList<Participant> All => _byKey.Values;

    /// <summary>Those of the present request.</summary>
    public List<Participant> Asked { get; } = [];

    private TransactionLimits Limits => calls.Gateway.Transactions;

    public Participant Of(EntryKey key) => _byKey[StoreKey.Holding(key.Bucket, key.Name.Span)];

    public Participant? Find(StoreKey key) => _byKey.GetValueOrDefault(key);

    /// <summary>Begins a request.</summary>
    /// <returns>The error of an invalid key, or of one too many.</returns>
    public KvError? Distribute(IReadOnlyList<TransactionStep> steps)
    {
        Asked.Clear();
        if (_byKey.Count == 0)
            _byKey.EnsureCapacity(Asked.EnsureCapacity(attempt.Keys.Count));
        (_requests, _steps, _replies) = (_requests + 1, steps.Count, null);
        TransactionLimits limits = Limits;
        for (int index = 0; index < steps.Count; index++)
        {
            TransactionStep step = steps[index];
            bool stores = step.Command is { Command.Writes: true, Deletes: false };
            if (calls.CheckKey(step.Key, stores) is { } invalid)
                return invalid;
            var key = StoreKey.Holding(step.Key.Bucket, step.Key.Name.Span);
            if (!_byKey.TryGetValue(key, out Participant? participant))
                Add(participant = new(key, step.Key) { IsAtPrimary = attempt.MayShare && !attempt.IsRepeated });
            if (!IsWithin(limits))
                return _byKey.Count > limits.Keys ? limits.TooManyKeys() : limits.TooManyBytes();
            if (participant.Request != _requests)
                Asked.Add(participant);
            participant.Request = _requests;
            if (step.Command is not null)
                participant.Steps.Add((index, step));
        }

        return null;
    }

    /// <summary>Takes a reply that leaves out some steps of its key.</summary>
    public void TakeFirst(Participant one, TransactionReply reply) => one.Take(reply, _replies ??= new ReadOnlyMemory<byte>[_steps]);

    /// <summary>Ends a request whose keys have all replied.</summary>
    public ReadOnlyMemory<byte>[] TakeReplies()
    {
        (ReadOnlyMemory<byte>[] replies, _replies) = (_replies ?? new ReadOnlyMemory<byte>[_steps], null);
        foreach (Participant one in Asked)
            one.Take(one.Reply!, replies);
        return replies;
    }

    /// <summary>Between two requests: a key that it holds, or that it can hold at once.</summary>
    /// <param name="mayTake">False takes no further key.</param>
    public Participant? HeldAtOnce(IActorContext context, EntryKey name, bool mayTake)
    {
        if (calls.CheckKey(name, stores: true) is not null)
            return null;
        var key = StoreKey.Holding(name.Bucket, name.Name.Span);
        if (_byKey.TryGetValue(key, out Participant? held) || !mayTake || attempt.IsRepeated || !IsWithin(Limits, further: 1)
            || calls.Sender.TryHold(context, new(key, name, new(TransactionVerb.Hold, id), attempt.Options))?.Value is not { } reply)
            return held is { IsRead: true } ? held : null;
        Add(held = new Participant(key, name) { NeedsRelease = true });

        // The round that takes the key again then aborts.
        if (!IsConsistent(held, reply))
            return null;
        held.Take(reply, replies: null);
        return held;
    }

    /// <inheritdoc cref="Participant.TakeChange"/>
    public void TakeChange(Participant held, TransactionStep step, KeyEventKind kind) => held.TakeChange(step, kind, ++_requests);

    // While a bucket is emptied, some primaries still use its old generation. The changes there would be lost, and the others kept.
    public bool IsConsistent(Participant participant, TransactionReply reply) => participant.IsRead
        ? !attempt.IsOptimistic || reply.Version == participant.Version
        : _generations.TryAdd(participant.Name.Bucket, reply.Generation) || _generations[participant.Name.Bucket] == reply.Generation;

    /// <param name="used">The keys on which a result depends; null for all.</param>
    /// <returns>Those that the commit must write or confirm.</returns>
    public List<Participant> ReleaseUnneeded(IActorContext context, EntryKey[]? used)
    {
        foreach (EntryKey key in used ?? [])
            Of(key).IsUsed = true;
        (List<Participant> needed, List<Participant>? others) = (new(_byKey.Count), null);
        foreach (Participant one in _byKey.Values)
        {
            if (one.IsWritten || (one.IsRead && (used is null || one.IsUsed)))
                needed.Add(one);
            else
                (others ??= []).Add(one);
        }

        if (others is not null)
            calls.Release(context, others, id);
        return needed;
    }

    public void KeepOnly(IActorContext context, Participant kept)
    {
        _byKey.Remove(kept.Key);
        ReleaseAll(context);
        _byKey.Clear();
        _byKey.Add(kept.Key, kept);
    }

    public void ReleaseAll(IActorContext context) => calls.Release(context, All, id);

    public List<KeyChange> Changes()
    {
        var changes = new List<KeyChange>(_byKey.Count);
        foreach (Participant one in _byKey.Values)
            one.AddChanges(changes);
        return changes;
    }

    // A script may read keys that are no part of its request.
    private bool IsWithin(TransactionLimits limits, int further = 0) => _byKey.Count + further <= limits.Keys && _nameBytes <= limits.Bytes;

    private void Add(Participant one)
    {
        _byKey.Add(one.Key, one);
        _nameBytes += one.Name.Name.Length;
    }
}
