using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Directories;

/// <summary>Remembers for the other members what their disks may forget, and learns the same from them. See ADR 126.</summary>
/// <remarks>
/// Invariants: a peer sees only marks of this node that are durable here. No object and no vote goes to a peer before its table was
/// compared with this directory, and none to any peer once the directory is outdated.
/// </remarks>
/// <param name="directory">The id under which the node votes.</param>
/// <param name="ids">Null for a node without ids.</param>
internal sealed class DirectoryActor(DirectoryOptions options, ClusterConfiguration first, ulong directory, IdOptions? ids, int gateways)
    : Actor
{
    private readonly DirectoryStore _store = new(directory);
    private readonly DirectoryPeers _peers = new();
    private readonly LossWatch _losses = new();
    private readonly List<Message> _early = [];
    private CounterCeiling[] _ceilings = [];
    private DirectoryView _view = null!;

    // Null until it is read. It may be ahead of the disk.
    private DirectoryRecord _record = null!;
    private DirectoryStage _announced;
    private DirectoryTraits _reported;
    private ulong _process;
    private Opening _opening = Opening.Reading;

    // The record has a change that cannot wait for the next interval.
    private bool _mustWrite;

    // A counter has already caused a read in this interval.
    private bool _hasHurried;

    /// <summary>How far this process has come in comparing its directory with what the peers remember. It only advances.</summary>
    private enum Opening
    {
        /// <summary>The record is not read yet, so all messages wait.</summary>
        Reading,

        /// <summary>No peer has reported. That may last, because a node that is cut off has no peer to hold back.</summary>
        AwaitingFirstReport,

        /// <summary>One peer has reported, and the others have until <see cref="PatienceOver"/>.</summary>
        AwaitingOtherReports,

        /// <summary>Each peer that has reported is admitted, unless the directory is outdated.</summary>
        Compared,
    }

    private bool IsOutdated => _record.Stage >= DirectoryStage.Outdated;

    private bool IsAdmitting => _opening == Opening.Compared && _store.HasTried && !IsOutdated;

    private DirectoryTraits Traits => (_view.HaveAllAnswered ? DirectoryTraits.Checked : DirectoryTraits.None)
        | (IsOutdated ? DirectoryTraits.Outdated : DirectoryTraits.None)
        | (_store.IsRecovering ? DirectoryTraits.Recovering : DirectoryTraits.None)
        | (_record.Stage == DirectoryStage.CatchingUp ? DirectoryTraits.LacksVotes : DirectoryTraits.None)
        | (_store.IsRefilling ? DirectoryTraits.Refilling : DirectoryTraits.None);

    public override void Start(IActorContext context)
    {
        NodeId self = context.Self.Node;
        _view = new DirectoryView(self, first, _peers);
        _process = context.Random.NextUInt64();
        CounterKind[] kinds = ids is null ? [] : [CounterKind.Tickets, CounterKind.Increment];
        _ceilings = Array.ConvertAll(kinds, kind => new CounterCeiling(kind, CounterOptions.Of(ids!, self, kind), ids!.CeilingAhead));
        DirectoryStore.Read(context);
        context.StartTimer(options.Interval, new Tick());
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case FactReadResponse done when !_store.OnRead(done): return;
            case FactReadResponse when _opening == Opening.Reading: OnLoaded(context); break;
            case var _ when _opening == Opening.Reading: _early.Add(message); return;
            case FactReadResponse: OnFacts(context); break;
            case FactWriteResponse done: OnWritten(done); break;
            case PeerConnected connected: _peers.Connect(connected.Peer); break;
            case PeerDisconnected disconnected: _peers.Disconnect(disconnected.Peer); break;
            case DirectoryReport report: OnReport(context, report); break;
            case PatienceOver: _opening = Opening.Compared; break;
            case ConfigurationResponse adopted: OnConfiguration(adopted.Configuration); break;
            case CounterAdvanced advanced: OnCounter(context, advanced); break;
            case RecoveryRecorded: DirectoryStore.Read(context); return;
            case Tick: OnTick(context); return;
            case DirectoryStatusRequest request: OnStatusRequest(context, request.ReplyTo); return;
            default: throw new InvariantException($"the directory actor does not handle {message.GetType().Name}");
        }

        Decide(context);
        Publish(context);
    }

    private void OnLoaded(IActorContext context)
    {
        DirectoryRecord? stored = _store.Load();
        _record = stored?.Own.Directory == directory
            ? stored
            : new(DirectoryStage.Current, new(_view.Self, directory, Epoch: 0, Start: 0, []), 0, stored?.Table ?? DirectoryTable.Empty);

        // A directory that the members have not accepted yet has nothing to hold back.
        _opening = _view.Names(_view.Self, directory) ? Opening.AwaitingFirstReport : Opening.Compared;
        RaiseMark();
        RaiseIdFloor(context, _record.IdFloorMillis);
        _early.ForEach(message => Receive(context, message));
        _early.Clear();
    }

    private void OnTick(IActorContext context)
    {
        _hasHurried = false;
        DirectoryTable known = ReportedTable();
        _peers.Poll(options.Fanout, peer => peer.Table.Merge(known, _view.IsMember) != peer.Table);
        DirectoryStore.Read(context);
        context.StartTimer(options.Interval, new Tick());
    }

    private void OnFacts(IActorContext context)
    {
        // A limit that has followed a wrong clock would stop the ids of the next directory for as long.
        if (_store.IdMillis > _record.Own.IdMillis
            && _store.IdMillis - context.ClusterNow.ToUnixTimeMilliseconds() <= ids?.ClockAheadMax.TotalMilliseconds)
            _record = _record with { Own = _record.Own with { IdMillis = _store.IdMillis } };
        if (_view.Others.Count > 0 && !_store.IsWriting && _store.TakeChange(context))
            RaiseMark();
        _mustWrite |= _record != _store.Durable && !_store.IsWriting;
    }

    private void OnWritten(FactWriteResponse done)
    {
        DirectoryRecord? before = _store.Durable;
        _store.OnWritten(done);
        if (_store.Durable?.Own != before?.Own)
            _peers.ReportToSome(options.Fanout);
        foreach (CounterClaim claim in _store.Durable?.Table.Claims.Except(before?.Table.Claims ?? []) ?? [])
        {
            if (claim.Node == _view.Self)
                _peers.ReportToAll();
            else
                _peers[claim.Node].IsDue = true;
        }
    }

    private void OnReport(IActorContext context, DirectoryReport report)
    {
        if (report.From == _view.Self || DirectoryCodec.DecodeTable(report.Table) is not { } table)
            return;
        DirectoryPeer peer = _peers[report.From];
        _mustWrite |= !peer.IsFresh;
        (peer.Report, peer.Table, peer.IsFresh) = (report, table, true);
        peer.IsDue |= report.WantsReply;
        if (table.MarkOf(_view.Self) is { } remembered)
            Compare(context, remembered);
        Merge(table);
        if (report.Epoch > _view.Configuration.Epoch)
            context.Send(context.Self with { Role = ActorRole.Topology }, new TopologyCatchUp(report.From));
    }

    private void Compare(IActorContext context, DirectoryMark remembered)
    {
        bool isOutdated = _record.Own.IsOutdatedBy(remembered);
        if (isOutdated && !IsOutdated)
            Enter(DirectoryStage.Outdated);

        // A new directory gets another worker number, unless that is assigned.
        bool keepsWorker = isOutdated || (remembered.Directory != directory && ids?.Worker is not null);
        if (keepsWorker && remembered.IdMillis > _record.IdFloorMillis)
            RaiseIdFloor(context, remembered.IdMillis);
    }

    private void OnConfiguration(ClusterConfiguration configuration)
    {
        _view = new DirectoryView(_view.Self, configuration, _peers);
        _peers.ForgetFormer(_view.IsMember);
        Merge(DirectoryTable.Empty);
        if (_record.Own.Epoch == 0 && _view.Names(_view.Self, directory))
            RaiseMark();
    }

    // The first block after a pause raises the mark at once, so that even a very recent snapshot is noticed.
    private void OnCounter(IActorContext context, CounterAdvanced advanced)
    {
        _ceilings[(int)advanced.Kind].Reach(advanced.Next);
        if (!_hasHurried)
            DirectoryStore.Read(context);
        _hasHurried = true;
    }

    private void OnStatusRequest(IActorContext context, Address replyTo) =>
        context.Send(replyTo, new DirectoryStatusResponse(_record.Stage, IsAdmitting, [.. _view.Awaited], _record.Table.Loss));

    private void Decide(IActorContext context)
    {
        if (_view.HaveAllAnswered)
            _opening = Opening.Compared;
        if (_opening == Opening.AwaitingFirstReport && _peers.All.Any(static peer => peer.HasAnswered))
        {
            _opening = Opening.AwaitingOtherReports;
            context.StartTimer(options.Patience, new PatienceOver());
        }

        DirectoryStage next = _record.Stage switch
        {
            DirectoryStage.Current when _store.IsRecovering && LossWatch.HasPredecessor(_view, _record.Table, _view.Self, directory) =>
                DirectoryStage.CatchingUp,
            DirectoryStage.CatchingUp when !_store.IsRecovering => DirectoryStage.Current,
            DirectoryStage.Outdated => _view.Verdict(options.BucketReplicaCounts),
            var same => same,
        };
        if (next == DirectoryStage.ToKeep && _record.Stage == DirectoryStage.Outdated)
            Keep(context);
        if (next != _record.Stage)
            Enter(next);
        AddLoss(context, _losses.FindNew(_view, _record));
        foreach (CounterCeiling ceiling in IsAdmitting ? _ceilings : [])
        {
            // With the mark, so that a copy that lacks the claim is outdated.
            if (ceiling.NextClaim(_view, _record, _store.CounterOf(ceiling.Kind)) is { } claim
                && Merge(DirectoryTable.Empty with { Claims = [claim] }))
                RaiseMark();
        }
    }

    // The directory continues above all that the members remember of it.
    private void Keep(IActorContext context)
    {
        DirectoryMark own = _view.Others.Select(static peer => peer.Table).Append(_record.Table).Select(table => table.MarkOf(_view.Self))
            .OfType<DirectoryMark>().Aggregate(_record.Own, static (mark, remembered) => mark.Above(remembered));
        CounterClaim[] claims = [.. _record.Table.Claims.Select(claim => claim.Node == _view.Self ? claim with { Directory = 0 } : claim)];
        _record = _record with { Own = own, Table = _record.Table with { Claims = claims } };
        AddLoss(context, _view.Ring.PartitionsOf(_view.Self));
    }

    private void Publish(IActorContext context)
    {
        if (_mustWrite && !_store.IsWriting)
        {
            _mustWrite = false;
            if (_record != _store.Durable)
                _store.Write(context, _record);
        }

        if (_losses.Publish(context, _view, _record.Table.Loss) || _reported != Traits)
            _peers.ReportToAll();
        _reported = Traits;
        foreach (CounterCeiling ceiling in _ceilings)
            ceiling.Publish(context, _view, _record, _store);
        _peers.Admit(context, IsAdmitting);
        if (_store.HasTried)
            _peers.SendDue(context, MakeReport);
        if (IsOutdated)
            Announce(context, _store.Durable?.Stage == _record.Stage ? _record.Stage : DirectoryStage.Outdated);
    }

    private DirectoryReport MakeReport() =>
        new(_view.Self, directory, _view.Configuration.Epoch, Traits, DirectoryCodec.Encode(ReportedTable()));

    private DirectoryTable ReportedTable()
    {
        DirectoryTable table = _record.Table with { Claims = _store.Durable?.Table.Claims ?? [] };
        if (_store.Durable is { } durable && !IsOutdated)
            table = table with { Marks = [durable.Own, .. table.Marks.Where(mark => mark.Node != _view.Self)] };
        return table;
    }

    private void Announce(IActorContext context, DirectoryStage stage)
    {
        if (stage == _announced)
            return;
        _announced = stage;
        for (ulong gateway = 0; gateway < (ulong)gateways; gateway++)
            context.Send(new Address(_view.Self, ActorRole.Gateway, gateway), new DirectoryOutdated());
        context.Send(context.Self with { Role = ActorRole.Network }, new DirectoryJudged(stage));
    }

    private void Enter(DirectoryStage stage)
    {
        Invariant.Require(!IsOutdated || stage > _record.Stage, "only an opening ends the stages of an outdated directory", stage);
        (_record, _mustWrite) = (_record with { Stage = stage }, true);
    }

    private void RaiseMark()
    {
        long epoch = Math.Max(_record.Own.Epoch, _view.Names(_view.Self, directory) ? _view.Configuration.Epoch : 0);
        (_record, _mustWrite) = (_record with { Own = _record.Own.Next(_process) with { Epoch = epoch } }, true);
    }

    private void RaiseIdFloor(IActorContext context, long millis)
    {
        if (ids is null || millis == 0)
            return;
        _record = _record with { IdFloorMillis = millis, Own = _record.Own with { IdMillis = Math.Max(_record.Own.IdMillis, millis) } };
        _mustWrite = true;
        context.Send(IdAddresses.Snowflake(_view.Self), new FloorsRaised(NumberFloors.None with { Millis = millis }));
    }

    private void AddLoss(IActorContext context, IReadOnlyList<int> partitions)
    {
        if (partitions.Count == 0)
            return;
        CopyLoss loss = _record.Table.Loss.After(partitions, _view.Configuration.Floors, context.ClusterNow.ToUnixTimeMilliseconds());
        Merge(DirectoryTable.Empty with { Loss = loss });
    }

    /// <returns>True for a new claim or loss, which is written at once. The marks of others wait for the next interval.</returns>
    private bool Merge(DirectoryTable news)
    {
        DirectoryTable before = _record.Table;
        _record = _record with { Table = before.Merge(news, _view.IsMember) };
        bool isUrgent = _record.Table with { Marks = before.Marks } != before;
        _mustWrite |= isUrgent;
        return isUrgent;
    }

    private sealed record Tick : Message;

    private sealed record PatienceOver : Message;
}
