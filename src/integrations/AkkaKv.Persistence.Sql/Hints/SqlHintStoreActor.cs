using Akka.Actor;
using Akka.Event;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>A store message for the actor of a partition.</summary>
internal sealed record SqlHintRequest(int Partition, Message Message);

/// <summary>
/// The parent of the partitions' actors. While the database has not confirmed that it has the node's hints, it asks the database again
/// and again, and refuses requests.
/// </summary>
internal sealed class SqlHintStoreActor(SqlHintStore hints, Action<Exception> failed) : UntypedActor, IWithTimers
{
    public const string Name = "hints";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly List<SqlHintRequest> _scans = [];
    private IActorRef[] _partitions = [];

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        if (hints.Journal.IsConfirmed)
            StartPartitions();
        else
            AskDatabase();
    }

    // A restarted actor would not know which requests it has to answer.
    protected override SupervisorStrategy SupervisorStrategy() => new AllForOneStrategy(cause =>
    {
        failed(cause);
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SqlHintRequest request when _partitions.Length > 0: Forward(request); break;
            case SqlHintRequest request: Refuse(request); break;
            case HintsReopenRequest: ReopenPartitions(); break;
            case AskTick: AskDatabase(); break;
            case DatabaseAnswer answer: OnDatabaseAnswer(answer); break;
            default: Unhandled(message); break;
        }
    }

    private void Forward(SqlHintRequest request) => _partitions[request.Partition].Tell(request.Message, ActorRefs.NoSender);

    private void StartPartitions()
    {
        _partitions = new IActorRef[hints.Partitions];
        for (int index = 0; index < _partitions.Length; index++)
        {
            int partition = index;
            _partitions[index] = Context.ActorOf(Props.Create(() => new SqlHintPartitionActor(hints, partition)), $"partition-{partition}");
        }

        foreach (SqlHintRequest scan in _scans)
            Forward(scan);
        _scans.Clear();
    }

    private void ReopenPartitions()
    {
        foreach (IActorRef partition in _partitions)
            partition.Tell(HintsReopenRequest.Instance, ActorRefs.NoSender);
    }

    // The node scans once, at the start, so a scan waits for its answer.
    private void Refuse(SqlHintRequest request)
    {
        switch (request.Message)
        {
            case StoreScanRequest: _scans.Add(request); break;
            case StoreReadRequest read: hints.RefuseRead(read); break;
            case StoreWriteRequest write: hints.Reply(write.ReplyTo, new StoreWriteResponse(write.Ticket, StoreOutcome.Busy)); break;
            case StoreRemoveRequest remove: hints.Reply(remove.ReplyTo, new StoreWriteResponse(remove.Ticket, StoreOutcome.Busy)); break;
        }
    }

    private void AskDatabase() => _ = HintDatabase.IsMarkedAsync(Context.System, hints.Journal, Timeout).PipeTo(
        Self,
        Self,
        success: static isMarked => new DatabaseAnswer(isMarked, null),
        failure: static cause => new DatabaseAnswer(false, cause.Message));

    private void OnDatabaseAnswer(DatabaseAnswer answer)
    {
        if (answer.Failure is { } reason)
        {
            hints.Outage.Begin(HintOutage.AllPartitions, reason);
            Timers.StartSingleTimer(nameof(AskTick), new AskTick(), Pause);
        }
        else if (answer.IsMarked)
        {
            hints.Outage.End(HintOutage.AllPartitions);
            StartPartitions();
        }
        else
        {
            failed(new HintDatabaseException(HintDatabase.IsAnother));
        }
    }

    /// <param name="Failure">Null when the database answered.</param>
    private sealed record DatabaseAnswer(bool IsMarked, string? Failure) : IDeadLetterSuppression;

    private sealed record AskTick : IDeadLetterSuppression;
}
