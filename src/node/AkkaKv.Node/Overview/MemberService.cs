using System.Reflection;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Overview;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;
using AkkaKv.Node.Events;
using AkkaKv.Node.Purging;
using AkkaKv.Node.Services;
using AkkaKv.Node.Stores;
using AkkaKv.Node.Traffic;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Overview;
using AkkaKv.Storage;

namespace AkkaKv.Node.Overview;

/// <summary>Serves the requests of the dashboard and of backups that concern this member.</summary>
internal sealed class MemberService(NodeService node, NodePlan plan, INodeStore store, GatewayCalls gateways, DateTimeOffset startedAt)
{
    private readonly NodeId _self = plan.Actors.Self;
    private LoadRecorder? _recorder;

    public required Func<RingSnapshot?> Ring { get; init; }

    public required MemberPurges Purges { get; init; }

    /// <summary>Null outside of an Akka cluster.</summary>
    public AkkaView? Akka { get; set; }

    /// <summary>The release of this build, such as 0.1.0-alpha.3.</summary>
    public static string Version => field ??= typeof(MemberService).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";

    /// <summary>Shares the gate of the node's protocols with it, and begins to record their load.</summary>
    public void Attach(RequestGate gate)
    {
        gate.ShareWith(node);
        _recorder = new LoadRecorder(gate.Metrics, TimeProvider.System);
        _ = _recorder.RunAsync(node, node.Stopped);
    }

    public async Task<MemberResponse> ServeAsync(MemberRequest request) => request switch
    {
        { Key: { } key } => await ReadAsync(key),
        { Backup: { } order } => ResponseOf(await node.OwnBackups.ServeAsync(order)),
        { Purge: { Begins: true, Id: { } id } } => new(Purge: Purges.Begin(id)),
        { Purge: { } asked } => new(Purge: Purges.StatusOf(asked.Id), PurgeTimes: Purges.Times),
        { WantsReport: true } => new(Report: await ReportAsync()),
        { WantsPast: true } => new(Past: _recorder?.Read()),
        { Action: null } => new(Sample: await SampleAsync()),
        { Action: MemberAction.Repair } => await RepairAsync(),
        { Action: MemberAction.Drain or MemberAction.EndDrain } => Drain(request.Action == MemberAction.Drain),
        _ => new(Failure: "Its release does not have this action. Upgrade it."),
    };

    private MemberResponse ResponseOf(KvResult<BackupReceipt> result) => result.ValueOrDefault is { Logs: not null } cut
        ? new(Backup: cut with { IsPurging = Purges.StatusOf(id: null).State == PurgeState.Running })
        : new(Backup: result.ValueOrDefault, Error: result.Error);

    private async Task<NodeReport?> ReportAsync()
    {
        KvResult<NodeReport> report = await node.ReportAsync();

        // The response arrives on an event loop.
        await Task.Yield();
        return report.ValueOrDefault;
    }

    private async Task<MemberSample> SampleAsync()
    {
        (var reporting, var checking) = (node.ReportAsync().AsTask(), node.HealthAsync().AsTask());
        AkkaOverview? akka = Akka is { } view ? await view.DescribeAsync() : null;

        // The responses arrive on an event loop.
        await Task.WhenAll(reporting, checking);
        await Task.Yield();
        (NodeReport report, StoreStatus stored) = ((await reporting).Value, store.Status);
        TrafficSnapshot? traffic = node.Traffic.Read(RequestGate.Of(node).Metrics, report.Counters["gossip_sent"]);
        var details = new MemberDetails(
            Version,
            startedAt,
            node.Readiness.IsDrained,
            Environment.WorkingSet,
            Environment.ProcessorCount,
            (await checking).Value,
            traffic?.Load,
            new MemberDisk(stored.Keys, stored.LiveBytes, stored.LogBytes, stored.Disk?.FreeBytes)
            {
                UserKeys = stored.UserKeys,
                DeadKeys = stored.DeadKeys,
                InternalKeys = stored.SystemKeys,
            },
            stored.Compaction is { } compaction ? new(compaction.State, compaction.Percent, compaction.BytesFreed) : null,
            node.Backups,
            report,
            akka);
        return new MemberSample(details, traffic?.Operations ?? [], traffic?.Keys ?? [], plan.RecentEvents?.Of(_self.Name) ?? []);
    }

    private async Task<MemberResponse> ReadAsync(EntryKey entry)
    {
        if (GatewayCalls.HashOf(entry) is not { } key)
            return new(Failure: "The key is not valid.");
        key = Ring()?.Buckets.Current(key) ?? key;
        var replica = new Address(_self, ActorRole.Replica, (ulong)new Token(key.Hash).PartitionIn(plan.Actors.Topology.Partitions));
        var read = await gateways.AskAsync<ReplicaReadResponse>(
            replica, replyTo => new ReplicaReadRequest(key, Ticket: 0, replyTo) { WithoutValues = true }, CancellationToken.None);
        await Task.Yield();
        SiblingSet set = SiblingSet.Empty;
        if (ObjectHead.TryDecode(read?.Object ?? default, out ObjectHead head) && head.IsPaged)
            read = read! with { Object = SiblingSetCodec.Encode(head.Set) };
        if (read?.Outcome != ReplicaOutcome.Done || !(read.Object.IsEmpty || SiblingSetCodec.TryDecodeSummary(read.Object, out set)))
            return new(Failure: "It is busy, or its record is damaged.");
        HeldVersion[] versions = Array.ConvertAll(set.WithoutEntries().Values.ToArray(), static value => new HeldVersion(
            value.Dot.ToString(),
            value.Content.Payload.Length + value.Content.OmittedBytes,
            value.Content.ContentType,
            DateTimeOffset.FromUnixTimeMilliseconds(value.Content.WrittenAtMillis),
            value.Content.ExpiryTime(),
            value.Content.IsTombstone));
        var seen = set.Seen.Newest.ToArray().ToDictionary(static dot => dot.Writer, static dot => dot.Counter);
        return new(Held: new HeldObject(seen, head.PagedEntries + set.Count - versions.Length, versions));
    }

    private async Task<MemberResponse> RepairAsync() => (await node.StartRepairAsync()).TryGetValue(out var repair, out KvError? error)
        ? new(Receipt: new($"The repair of {_self} {(repair.Joined ? "is already running" : "has started")}."))
        : new(Failure: error.Detail);

    private MemberResponse Drain(bool isDrained)
    {
        string effect = isDrained
            ? $"{_self} is drained: it reports that it is not ready, but still serves requests and keeps its data."
            : $"{_self} is no longer drained.";
        node.Readiness.IsDrained = isDrained;
        plan.Log(new NodeEvent(NodeEventId.Drained, NodeEventLevel.Information, effect));
        return new(Receipt: new(effect));
    }
}
