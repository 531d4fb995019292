using Akka.Actor;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>
/// The hints of one partition as a store: takes the store messages of the hints' space, and acknowledges a write when it is in the
/// database.
/// </summary>
/// <remarks>
/// A database that fails comes back, unlike a disk. The writes under way are then written again in their order, and acknowledged only
/// afterwards; a change that the database has already changes nothing. Meanwhile other writes are refused, and reads are answered from
/// the acknowledged records, except for keys whose state in the database is unknown. A database that has lost acknowledged changes,
/// because it was restored or failed over to a copy that was behind, gets them again. The journal has one event under way; changes that
/// arrive meanwhile share the next one.
/// </remarks>
internal sealed class SqlHintPartitionActor(SqlHintStore hints, int partition) : UntypedActor, IWithTimers
{
    // An event is a row, and one message to the database's driver.
    private const int EventBytesMax = 1 << 20;

    // A start reads at most about twice the bytes of the records, or this many events.
    private const int EventsPerSnapshotMin = 256;
    private const int EventsPerSnapshotMax = 4_096;

    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(30);

    // For partitions that wait for another one's success, which may have a fault of its own.
    private static readonly TimeSpan RetryOfOthers = TimeSpan.FromMinutes(5);

    private readonly Queue<HintWrite> _waiting = new();
    private readonly List<HintWrite> _underWay = [];
    private readonly List<Message> _queries = [];
    private readonly HashSet<StoreKey> _unknown = [];
    private HintRecords? _records;
    private IActorRef? _journal;
    private bool _isOpen;
    private TimeSpan _retry = RetryMin;
    private string _reason = "its journal ended.";
    private long _eventBytes;
    private int _events;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => OpenJournal();

    protected override void PostStop() => hints.Count(keys: -(_records?.Count ?? 0), bytes: -(_records?.Bytes ?? 0));

    // The journal is opened again after any failure.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _reason = cause.Message;
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StoreWriteRequest write: OnWrite(new HintWrite(new HintEdit(write.Key, write.Object), write.Ticket, write.ReplyTo)); break;
            case StoreRemoveRequest remove: OnWrite(new HintWrite(new HintEdit(remove.Key, default), remove.Ticket, remove.ReplyTo)); break;
            case StoreReadRequest or StoreScanRequest: OnQuery((Message)message); break;
            case HintsRecovered recovered: OnRecovered(recovered); break;
            case HintsAppended: OnAppended(); break;
            case HintsFailed failed: _reason = failed.Reason; break;
            case Terminated: OnJournalEnded(); break;
            case HintsReopenRequest: Reopen(); break;
            default: Unhandled(message); break;
        }
    }

    private void OpenJournal()
    {
        HintJournalPlan plan = hints.Journal;
        string part = HintJournal.PartOf(partition);
        _journal = Context.Watch(Context.ActorOf(Props.Create(() => new HintJournal(plan, part))));
    }

    private void Reopen()
    {
        if (_isOpen || _journal is not null)
            return;
        Timers.Cancel(HintsReopenRequest.Instance);
        OpenJournal();
    }

    private void OnRecovered(HintsRecovered recovered)
    {
        _isOpen = true;
        if (_records is null)
        {
            _records = new HintRecords(recovered.Records);
            hints.Count(_records.Count, _records.Bytes);
        }
        else
        {
            WriteLostAgain(recovered.Records);
        }

        // A database that can be read may still refuse writes: where a write waits, only its success ends the outage.
        if (_waiting.Count == 0)
            EndOutage();
        foreach (Message query in _queries)
            Answer(query);
        _queries.Clear();
        Append();
    }

    private void EndOutage()
    {
        if (hints.Outage.End(partition))
            hints.ReopenOthers();
    }

    // The acknowledged records count. Those under way rightly differ, and are written after this.
    private void WriteLostAgain(Dictionary<StoreKey, ReadOnlyMemory<byte>> found)
    {
        var (lost, returned) = _records!.DifferenceFrom(found, _unknown);
        if (lost.Length + returned.Length == 0)
            return;
        hints.WarnOfLoss(partition, lost.Length, returned.Length);
        HintWrite[] waiting = [.. _waiting];
        _waiting.Clear();
        foreach (HintEdit edit in lost.Concat(returned))
        {
            var write = new HintWrite(edit, 0, ReplyTo: null) { WasGiven = true };
            hints.Reserve(write.Bytes);
            _unknown.Add(edit.Key);
            _waiting.Enqueue(write);
        }

        foreach (HintWrite write in waiting)
            _waiting.Enqueue(write);
    }

    private void OnJournalEnded()
    {
        _isOpen = false;
        _journal = null;
        bool isProber = hints.Outage.Begin(partition, _reason);
        RefuseWaiting();
        Timers.StartSingleTimer(HintsReopenRequest.Instance, HintsReopenRequest.Instance, isProber ? _retry : RetryOfOthers);
        _retry = _retry * 2 < RetryMax ? _retry * 2 : RetryMax;
    }

    // The outage may last, so requests that can be refused do not wait for its end. Writes that the journal has received stay. So do
    // scans, because the node scans once, at the start.
    private void RefuseWaiting()
    {
        foreach (StoreReadRequest read in _queries.OfType<StoreReadRequest>())
            hints.RefuseRead(read);
        _queries.RemoveAll(static query => query is StoreReadRequest);
        HintWrite[] all = [.. _underWay, .. _waiting];
        _underWay.Clear();
        _waiting.Clear();
        foreach (HintWrite write in all)
        {
            if (write.WasGiven)
            {
                _unknown.Add(write.Edit.Key);
                _waiting.Enqueue(write);
                continue;
            }

            hints.Release(write.Bytes);
            Reply(write, StoreOutcome.Busy);
        }
    }

    private void OnQuery(Message query)
    {
        if (_records is not null)
            Answer(query);
        else if (query is StoreReadRequest read && hints.Outage.IsOn)
            hints.RefuseRead(read);
        else
            _queries.Add(query);
    }

    // A read of a key whose state is unknown is refused, so that no removal is lost. A scan returns all keys at once: they are in
    // memory, and only the start asks for them.
    private void Answer(Message query)
    {
        switch (query)
        {
            case StoreReadRequest read when _unknown.Contains(read.Key):
                hints.RefuseRead(read);
                break;
            case StoreReadRequest read:
                hints.Reply(read.ReplyTo, new StoreReadResponse(read.Ticket, StoreOutcome.Done, _records!.Of(read.Key)));
                break;
            case StoreScanRequest scan:
                hints.Reply(scan.ReplyTo, new StoreScanResponse(scan.Ticket, _records!.KeysIn(scan.FirstHash, scan.LastHash), -1));
                break;
        }
    }

    private void OnWrite(HintWrite write)
    {
        bool isEmpty = write.Edit.Object.IsEmpty && _waiting.Count == 0 && _underWay.Count == 0;
        bool isRefused = hints.Outage.Includes(partition) || (_records is null && hints.Outage.IsOn);
        if (isEmpty && _records?.Contains(write.Edit.Key) == false)
        {
            Reply(write, StoreOutcome.Done);
        }
        else if (isRefused || !hints.TryReserve(write.Bytes))
        {
            Reply(write, StoreOutcome.Busy);
        }
        else
        {
            _waiting.Enqueue(write);
            Append();
        }
    }

    private void Reply(HintWrite write, StoreOutcome outcome)
    {
        if (write.ReplyTo is { } caller)
            hints.Reply(caller, new StoreWriteResponse(write.Ticket, outcome));
    }

    private void Append()
    {
        if (!_isOpen || _underWay.Count > 0 || _waiting.Count == 0)
            return;
        long bytes = 0;
        while (_waiting.TryPeek(out HintWrite? write) && (bytes == 0 || bytes + write.Bytes <= EventBytesMax))
        {
            bytes += write.Bytes;
            write.WasGiven = true;
            _underWay.Add(_waiting.Dequeue());
        }

        _events++;
        _eventBytes += bytes;
        _journal!.Tell(new HintsAppendRequest(HintEvents.Encode([.. _underWay.Select(static write => write.Edit)])));
    }

    private void OnAppended()
    {
        (int keys, long bytes) = (_records!.Count, _records.Bytes);
        foreach (HintWrite write in _underWay)
        {
            _records.Apply(write.Edit);
            hints.Release(write.Bytes);
            Reply(write, StoreOutcome.Done);
        }

        hints.Count(_records.Count - keys, _records.Bytes - bytes);
        _underWay.Clear();
        _retry = RetryMin;
        if (_unknown.Count > 0 && _waiting.All(static write => !write.WasGiven))
            _unknown.Clear();
        if (_unknown.Count == 0 && hints.Outage.Includes(partition))
            EndOutage();
        if (_events >= EventsPerSnapshotMax || (_events >= EventsPerSnapshotMin && _eventBytes >= _records.Bytes))
            Snapshot();
        Append();
    }

    private void Snapshot()
    {
        _events = 0;
        _eventBytes = 0;
        _journal!.Tell(new HintsSnapshotRequest(HintEvents.Encode(_records!.All)));
    }
}
