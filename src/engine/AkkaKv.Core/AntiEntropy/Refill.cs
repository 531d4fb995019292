using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>Compares each partition of a node that may lack keys with all its other owners. See ADR 88.</summary>
/// <remarks>
/// Invariant: after a loss, a replica is complete again only when comparisons that began later have ended with all other owners.
/// A restart or a new ring repeats the comparisons, which is cheap where the replicas agree.
/// </remarks>
/// <param name="buckets">As in <see cref="RefillRecord"/>, from the present settings.</param>
/// <param name="directory">By the configuration at the start; null when that is not founded.</param>
internal sealed class Refill(int partitions, IReadOnlyList<ulong> buckets, DirectoryChecked? directory)
{
    private static readonly TimeSpan WriteRetry = TimeSpan.FromSeconds(2);

    private readonly DurableFact _fact = new(RefillRecord.FactName);
    private readonly bool[] _isCompared = new bool[partitions];
    private readonly Dictionary<int, Address> _askers = [];
    private RefillRecord _record = new(directory is { IsReplaced: true } ? Completeness.Refilling : Completeness.Complete, buckets);
    private DirectoryChecked? _directory = directory;
    private RingSnapshot? _ring;

    // Null after a write that has failed.
    private byte[]? _stored;
    private ulong _runs;

    /// <summary>Receives <see cref="RecoveryRecorded"/>; null for none.</summary>
    public Address? Subscriber { get; init; }

    /// <summary>Null while nothing is to be compared.</summary>
    public CompareRun? Run { get; private set; }

    /// <summary>Recovery waits for it, and the node does not count for the majority of a read until then.</summary>
    public bool IsUrgent => _askers.Count > 0;

    private bool IsNeeded => _record.Completeness != Completeness.Complete;

    public void Start(IActorContext context) => _fact.Read(context);

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case FactReadResponse done: OnRead(context, done); break;
            case DirectoryChecked found: OnChecked(context, found); break;
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case RefillRequest request: OnRequest(context, request); break;
            case CompareResponse compared: OnCompared(context, compared); break;
            case FactWriteResponse done: OnWritten(context, done); break;
            case RefillWriteDue: Store(context); break;
            case RefillStatusRequest ask: context.Send(ask.ReplyTo, new RefillStatusResponse(CountIncomplete())); break;
            default: throw new InvariantException($"a refill does not handle {message.GetType().Name}");
        }
    }

    // The keys of a bucket that had another N are not where its new quorums expect them.
    private void OnRead(IActorContext context, FactReadResponse done)
    {
        _fact.OnRead(done);
        _stored = done.Value.ToArray();
        var before = RefillRecord.Decode(done.Value);
        _record = _record.After(before.Buckets.All(_record.Buckets.Contains) ? before.Completeness : Completeness.Refilling);
        Begin(context);
    }

    private void OnChecked(IActorContext context, DirectoryChecked found)
    {
        if (found == _directory)
            return;
        _directory = found;
        _record = found.IsReplaced ? _record.After(Completeness.Refilling) : _record;
        Begin(context);
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _ring = ring;
        if (IsNeeded || IsUrgent)
            Begin(context);
    }

    private void OnRequest(IActorContext context, RefillRequest request)
    {
        _askers[request.Partition] = request.ReplyTo;
        if (Run is null)
        {
            Begin(context);
            return;
        }

        Run.Restart(request.Partition, PairsOf(context.Self.Node, request.Partition));
        Review(context, request.Partition);
    }

    private void Begin(IActorContext context)
    {
        if (!_fact.IsLoaded)
            return;
        Run?.Abandon();
        Run = (IsNeeded || IsUrgent) && _ring?.Epoch >= (_directory?.RingEpoch ?? 0) ? Plan(context, _ring) : null;
        Array.Clear(_isCompared);
        for (int partition = 0; partition < _isCompared.Length; partition++)
            Review(context, partition);
        Store(context);
        Run?.Report(context, [], Reason.None);
    }

    private CompareRun Plan(IActorContext context, RingSnapshot ring)
    {
        ExchangePair[] pairs = [.. Enumerable.Range(0, _isCompared.Length).Where(partition => IsNeeded || _askers.ContainsKey(partition))
            .SelectMany(partition => PairsOf(context.Self.Node, partition))];
        var start = new CompareStartRequest(++_runs, ring.Epoch, pairs, IsPushOnly: false, context.Self) { IsFetchOnly = true };
        return new CompareRun(start, context.Random);
    }

    private IEnumerable<ExchangePair> PairsOf(NodeId self, int partition) => _ring!.OwnsInEitherHalf(self, partition)
        ? JointOwners.Of(_ring, partition).Except(self).Select(other => new ExchangePair(partition, other))
        : [];

    // A partition may have been restarted since the response was sent, so only the run's present state counts.
    private void OnCompared(IActorContext context, CompareResponse compared)
    {
        if (compared.Run != Run?.Number)
            return;
        foreach (ExchangePair pair in compared.Done)
            Review(context, pair.Partition);
        if (compared.Left + Run.Left > 0)
            return;
        (Run, _record) = (null, _record with { Completeness = Completeness.Complete });
        Store(context);
    }

    private void Review(IActorContext context, int partition)
    {
        bool isCompared = Run is not null && Run.StatesOf(partition).All(static pair => pair.FinishedAt is not null);
        _isCompared[partition] |= isCompared;
        Publish(context, partition);
        if (isCompared && _askers.Remove(partition, out Address asker))
            context.Send(asker, new RefillResponse(partition, Run!.StatesOf(partition).All(static pair => !pair.HasMetDamage)));
    }

    private void OnWritten(IActorContext context, FactWriteResponse done)
    {
        if (_fact.OnWritten(done))
        {
            if (Subscriber is { } subscriber)
                context.Send(subscriber, new RecoveryRecorded());
            Store(context);
            return;
        }

        _stored = null;
        context.StartTimer(WriteRetry, new RefillWriteDue());
    }

    private void Store(IActorContext context)
    {
        byte[] bytes = _record.Encode();
        if (!_fact.IsWriting && (_stored is null || !bytes.AsSpan().SequenceEqual(_stored)))
            _fact.Write(context, _stored = bytes);
    }

    private bool IsIncomplete(int partition) => IsNeeded && !_isCompared[partition];

    private int CountIncomplete() => Enumerable.Range(0, _isCompared.Length).Count(IsIncomplete);

    // Before its cluster is founded, a node cannot know whether it had another directory.
    private void Publish(IActorContext context, int partition) => context.Send(
        new Address(context.Self.Node, ActorRole.Replica, (ulong)partition),
        new CompletenessChanged(
            IsIncomplete(partition) ? _record.Completeness : _directory is null ? Completeness.Doubtful : Completeness.Complete));
}

/// <summary>Compares a partition with all its other owners from now on. Answered by <see cref="RefillResponse"/>.</summary>
internal sealed record RefillRequest(int Partition, Address ReplyTo) : Message;

/// <param name="IsComplete">False when a damaged record could not be compared.</param>
internal sealed record RefillResponse(int Partition, bool IsComplete) : Message;

/// <summary>Answered by <see cref="RefillStatusResponse"/>.</summary>
public sealed record RefillStatusRequest(Address ReplyTo) : Message;

/// <param name="PartitionsLeft">The partitions in which the node may lack keys.</param>
public sealed record RefillStatusResponse(int PartitionsLeft) : Message;

/// <summary>The directory's record of its recovery or of its refill has changed on the disk.</summary>
/// <remarks>A peer that still took this node for unfilled would keep an outdated directory, and so bring deleted keys back.</remarks>
internal sealed record RecoveryRecorded : Message;

/// <summary>Timer: repeat a write of the record that has failed.</summary>
internal sealed record RefillWriteDue : Message;
