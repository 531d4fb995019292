using System.Globalization;
using Akka.Actor;
using Akka.Persistence;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>One journal of hints in Akka.Persistence. Reports everything to its parent, and ends at the first failure.</summary>
internal sealed class HintJournal : UntypedPersistentActor
{
    /// <summary>
    /// The part whose journal every node has: a database that does not hold it is not the one of this node. The text is part of the
    /// stored data.
    /// </summary>
    public const string LocationOfHints = "home";

    private Dictionary<StoreKey, ReadOnlyMemory<byte>> _records = [];

    /// <summary>Opens a journal.</summary>
    /// <param name="part">The owner's journal: a partition's number, or <see cref="LocationOfHints"/>.</param>
    public HintJournal(HintJournalPlan plan, string part)
    {
        PersistenceId = $"{plan.Owner}-{part}";
        JournalPluginId = plan.JournalPluginId;
        SnapshotPluginId = plan.SnapshotPluginId;
    }

    public override string PersistenceId { get; }

    /// <summary>The journal of a partition.</summary>
    public static string PartOf(int partition) => partition.ToString(CultureInfo.InvariantCulture);

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case SnapshotOffer { Snapshot: byte[] everything }:
                _records.Clear();
                Apply(everything);
                break;
            case byte[] edits:
                Apply(edits);
                break;
            case RecoveryCompleted:
                Context.Parent.Tell(new HintsRecovered(CopyOf(_records)));
                _records = [];
                break;
            default:
                throw new InvalidDataException(
                    $"The journal {PersistenceId} contains an event of type {message.GetType().Name}; its events are bytes. "
                    + "Another program has written to it: give each its own database.");
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case HintsAppendRequest append:
                Persist(append.Event, _ => Context.Parent.Tell(HintsAppended.Instance));
                break;
            case HintsSnapshotRequest snapshot:
                SaveSnapshot(snapshot.Everything);
                break;
            case SaveSnapshotSuccess saved:
                DeleteMessages(saved.Metadata.SequenceNr);
                DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
                break;

            // A failure loses nothing: the next start reads more events, and the next snapshot removes them.
            case SaveSnapshotFailure or DeleteMessagesFailure or DeleteSnapshotsFailure or DeleteMessagesSuccess or DeleteSnapshotsSuccess:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        Context.Parent.Tell(new HintsFailed(cause.Message));
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    // Akka.Persistence would continue. But the event is not durable, and later ones must not overtake it.
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        Context.Parent.Tell(new HintsFailed(cause.Message));
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        Context.Parent.Tell(new HintsFailed(reason.Message));
        base.OnRecoveryFailure(reason, message);
    }

    // The records are views into whole events and snapshots; without copies a few of them would keep those in memory.
    private static Dictionary<StoreKey, ReadOnlyMemory<byte>> CopyOf(Dictionary<StoreKey, ReadOnlyMemory<byte>> records)
    {
        var copies = new Dictionary<StoreKey, ReadOnlyMemory<byte>>(records.Count);
        foreach ((StoreKey key, ReadOnlyMemory<byte> record) in records)
        {
            bool isKey = StoreKey.TryRead(key.Bytes.ToArray(), out StoreKey? copy);
            Invariant.Require(isKey, "the copy of a key is a key", key);
            copies.Add(copy!, record.ToArray());
        }

        return copies;
    }

    private void Apply(byte[] edits)
    {
        foreach (HintEdit edit in HintEvents.Decode(edits))
        {
            if (edit.Object.IsEmpty)
                _records.Remove(edit.Key);
            else
                _records[edit.Key] = edit.Object;
        }
    }
}
