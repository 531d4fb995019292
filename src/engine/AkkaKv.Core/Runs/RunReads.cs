using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Runs;

/// <summary>The reads that wait for this message have gathered during one turn.</summary>
internal sealed record ReadsDue : Message;

/// <summary>Answers a run of reads from the copies of its keys, if a majority with the primary has the same ones. See ADR 98.</summary>
/// <remarks>
/// The primaries of one event loop answer at one moment. With several loops a pipeline asks them after all other owners have answered.
/// While the primaries stay, there is then a moment between the two rounds at which all keys had these versions.
/// An atomic run must not depend on that:
/// 1. an owner reports x = 0, and then helps to elect a new primary of x;
/// 2. a client sets x = 1 there, and then y = 1;
/// 3. the owners of y report 1, and the deposed primary reports x = 0.
/// So it asks the primaries first, and a majority afterwards confirms their terms and versions. See ADR 102.
/// </remarks>
/// <param name="ended">Takes a run that has all its copies. The steps from its first doubtful one have no result.</param>
internal sealed class RunReads(RouteTable routes, LoopPartitions partitions, GatewayOptions options, Action<IActorContext, Run> ended)
{
    private const int BatchKeysMax = 256;

    // The keys of an atomic run share the places of the gate, which bound the memory of large replies.
    private const int AtomicAnswersMax = 4;

    private static readonly ReadsDue Due = new();
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RepairPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SamplePause = TimeSpan.FromMilliseconds(20);

    private readonly List<Batch> _open = [];
    private readonly List<Batch> _sent = [];
    private readonly Stack<Batch> _free = new();
    private CommandRun? _commands;
    private OwnCopies _own;
    private Peer? _self;
    private ulong _lastTicket;
    private TimeSpan _repairsAt;
    private bool _isFull;

    /// <summary>Begins to read a run whose steps all have their routes.</summary>
    public void Begin(IActorContext context, Run run)
    {
        (_self ??= routes.PeerOf(context.Self.Node)).Loops = partitions.Loops;
        (run.TriesCopies, run.HasOnePrimary) = (false, run.Steps.Length <= BatchKeysMax);
        _own = new OwnCopies(partitions, routes.Ring.Epoch);
        foreach (ref Step step in run.Steps)
            run.HasOnePrimary &= step.Route!.SharesLoopWith(run.Steps[0].Route!);
        context.Store.Prefetch<Step>(run.Steps[..Math.Min(run.Steps.Length, BatchKeysMax)], static step => step.Key, withObjects: true);
        run.NextRound = run.IsAtomic ? ReadRound.Majority : run.HasOnePrimary ? ReadRound.AllOwners : ReadRound.Primaries;
        for (int at = 0; at < run.Steps.Length && !run.IsAtomic; at++)
            AskOthers(context, run, at);
        if (run.NextRound != ReadRound.Primaries)
            AskPrimaries(context, run);
        Continue(context, run);
    }

    public void Flush(IActorContext context)
    {
        foreach (Batch batch in _open)
        {
            _lastTicket = (_lastTicket == 0 ? context.Random.NextUInt64() >> 1 : _lastTicket) + 1;
            (batch.Ticket, batch.SentAt) = (_lastTicket, context.Now);
            var request = new CopiesRequest([.. batch.Keys], batch.Epoch, batch.Ticket, context.Self);
            context.Send(new Address(batch.Peer.Node, ActorRole.Batches, (ulong)batch.Loop), request);
            _sent.Add(batch);
        }

        _open.Clear();
        _isFull = false;
    }

    public void OnCopies(IActorContext context, CopiesResponse response)
    {
        Peer peer = routes.PeerOf(response.Owner);
        (peer.Loops, peer.SilentSince) = (response.Loops, null);
        for (int at = 0; at < _sent.Count; at++)
        {
            if (_sent[at].Ticket == response.Ticket)
                End(context, at, response.Copies);
        }
    }

    public void OnTick(IActorContext context)
    {
        while (_sent is [{ Peer: var peer, SentAt: var sentAt }, ..] && context.Now - sentAt > Patience + routes.Ring.FarPatience)
        {
            // A node may have started again with fewer loops.
            if (peer.SilenceAt(context.Now) == TimeSpan.Zero)
                (peer.SilentSince, peer.Loops) = (sentAt, 1);
            End(context, 0, copies: []);
        }
    }

    // An intent needs the primary. So do pages that this node could not read.
    private static bool CanAnswer(ReadOnlyMemory<byte> stored, out SiblingSet set) =>
        SiblingSetCodec.TryDecode(stored, out set) && set.Intent.IsEmpty && stored.Span is [] or [<= SiblingSetCodec.FormatWithOrder, ..];

    // A value of an earlier term may be on a majority without being committed. A deposed primary may have left a write with a later
    // ballot at another owner, which would undo it. Only all owners together rule that out. Source: Ongaro and Ousterhout 2014, figure 8.
    private static bool NeedsAllOwners(Run run, in Step step)
    {
        if (!run.IsLinearizable || (step.Object.IsEmpty && step.Answer is null))
            return false;
        ulong ballot = step.Answer?.Ballot ?? 0;
        if (step.Answer is null && !SiblingSetCodec.TryReadLone(step.Object, out _, out _, out ballot))
            ballot = ObjectHead.TryDecode(step.Object, out ObjectHead head) ? head.Seen.CounterOf(OrderBallot.Writer) : 0;
        return ballot != 0 && OrderBallot.TermOf(ballot) != step.Route!.Term;
    }

    private static bool LacksObject(in Step step) => step.Object.IsEmpty && step.Answer is null && step.Version != VersionHash.Absent;

    private static bool WantsAnswer(Run run, in Step step) => step.Answer is null
        && (step.Object.IsEmpty || ObjectHead.NeedsPages(step.Object)) && (!run.IsAtomic || run.Steps.Length <= AtomicAnswersMax);

    private void AskNextRound(IActorContext context, Run run)
    {
        ReadRound round = run.NextRound;
        run.NextRound = round == ReadRound.Primaries ? ReadRound.AllOwners : ReadRound.None;
        switch (round)
        {
            case ReadRound.Primaries: AskPrimaries(context, run); break;
            case ReadRound.Majority: AskMajority(context, run); break;
            case ReadRound.AllOwners when run.IsLinearizable: AskAllOwners(context, run); break;
            default: break;
        }
    }

    private void AskMajority(IActorContext context, Run run)
    {
        // One key without a result leaves all without one.
        foreach (ref Step step in run.Steps)
            run.Steps[0].IsDoubtful |= step.IsDoubtful || LacksObject(step);
        for (int at = 0; at < run.Steps.Length && !run.Steps[0].IsDoubtful; at++)
            AskOthers(context, run, at);
        if (!run.HasOnePrimary)
            AskPrimaries(context, run);
    }

    private void AskAllOwners(IActorContext context, Run run)
    {
        for (int at = 0; at < run.Steps.Length && !run.Steps[at].IsDoubtful; at++)
        {
            if (!run.Steps[at].HasAskedAllOwners && NeedsAllOwners(run, run.Steps[at]))
                AskOthers(context, run, at);
        }
    }

    private void AskOthers(IActorContext context, Run run, int index)
    {
        ref Step step = ref run.Steps[index];
        (PrimaryRoute route, int all, bool isOwner) = (step.Route!, routes.Ring.OwnersPerPartition, false);
        int needed = Math.Max(run.Quorum.R, (all / 2) + 1), asked = 1;
        if (needed == 1 && run.NextRound == ReadRound.Primaries)
            Ask(context, run, index, route.Peer, withObject: false);
        // This node comes first, so its own copy may show at once that all owners are needed.
        foreach (Peer owner in routes.OwnersOf(context, route.Partition))
        {
            isOwner |= owner == route.Peer;
            if (owner == route.Peer || (asked >= needed && !NeedsAllOwners(run, step)) || owner.SilenceAt(context.Now) > TimeSpan.Zero)
                continue;
            Ask(context, run, index, owner, withObject: owner == _self && step.Object.IsEmpty);
            asked++;
        }

        // While the members change, the next ring has further owners.
        step.HasAskedAllOwners = asked == all && routes.Ring.Second is null;
        step.IsDoubtful |= asked < needed || !isOwner || (!step.HasAskedAllOwners && NeedsAllOwners(run, step));
    }

    private void AskPrimaries(IActorContext context, Run run)
    {
        for (int at = 0; at < run.Steps.Length && !run.Steps[at].IsDoubtful; at++)
        {
            // Copies take no detour.
            if (run.Steps[at].Route is { Way.Via: null } direct)
                Ask(context, run, at, direct.Peer, withObject: run.Steps[at].Object.IsEmpty);
            else
                run.Steps[at].IsDoubtful = true;
        }
    }

    private void Ask(IActorContext context, Run run, int index, Peer peer, bool withObject)
    {
        ref Step step = ref run.Steps[index];
        PrimaryRoute route = step.Route!;
        var query = new CopyQuery(step.Key, withObject && step.Answer is null)
        {
            Read = peer == _self && WantsAnswer(run, step) ? (CommandOperation)step.Operation : null,
        };
        int loop = peer == route.Peer ? route.Loop : route.Partition % peer.Loops;
        if (peer == _self && (ulong)loop == context.Self.Number)
        {
            Count(context, run, index, peer, _own.Read(context, query));
            return;
        }

        Batch batch = BatchOf(context, peer, loop);
        batch.Keys.Add(query);
        batch.Steps.Add((run, index));
        _isFull |= batch.Keys.Count >= BatchKeysMax;
        run.Awaited++;
    }

    private Batch BatchOf(IActorContext context, Peer peer, int loop)
    {
        foreach (Batch open in _open)
        {
            if (open.Peer == peer && open.Loop == loop && open.Keys.Count < 2 * BatchKeysMax)
                return open;
        }

        if (_open.Count == 0)
            context.Send(context.Self, Due);
        Batch batch = _free.TryPop(out Batch? free) ? free : new Batch();
        (batch.Peer, batch.Loop, batch.Epoch) = (peer, loop, routes.Ring.Epoch);
        _open.Add(batch);
        return batch;
    }

    private void End(IActorContext context, int place, KeyCopy[] copies)
    {
        Batch batch = _sent[place];
        _sent.RemoveAt(place);
        _own = new OwnCopies(partitions, routes.Ring.Epoch);
        for (int at = 0; at < batch.Steps.Count; at++)
        {
            (Run run, int index) = batch.Steps[at];
            Count(context, run, index, batch.Peer, at < copies.Length ? copies[at] : default);
            if (--run.Awaited == 0)
                Continue(context, run);
        }

        batch.Keys.Clear();
        batch.Steps.Clear();
        _free.Push(batch);
    }

    private void Count(IActorContext context, Run run, int index, Peer owner, in KeyCopy copy)
    {
        ref Step step = ref run.Steps[index];
        step.IsDoubtful |= copy.Term != step.Route!.Term || (owner == step.Route.Peer && !copy.Leads);
        if (!step.IsDoubtful && (step.Version ??= copy.Version) != copy.Version)
        {
            step.IsDoubtful = true;

            // Most differences are writes in flight, so their repairs get only a share of the time.
            if (context.Now >= _repairsAt - SamplePause + RepairPause)
                Repair(context, run, index);
        }

        if (!copy.Object.IsEmpty)
            step.Object = copy.Object;
        step.Answer ??= copy.Answer;
    }

    private void Continue(IActorContext context, Run run)
    {
        while (run is { Awaited: 0, NextRound: not ReadRound.None })
            AskNextRound(context, run);
        if (_isFull)
            Flush(context);
        if (run.Awaited > 0)
            return;

        // Repair must also reach the owners that no read needs.
        if (context.Now >= _repairsAt && routes.Ring.OwnersPerPartition > 2 && context.Random.Next(options.ReadsAskAllOneIn) == 0)
            Repair(context, run, context.Random.Next(run.Steps.Length));
        Answer(context, run);
        ended(context, run);
    }

    private void Answer(IActorContext context, Run run)
    {
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        CommandRun command = _commands ??= new(found: null, now, options.Limits.ValueBytesMax, context.Random);
        for (int at = 0; at < run.Steps.Length && !run.Steps[at].IsDoubtful; at++)
        {
            ref Step step = ref run.Steps[at];
            step.Answer = now < step.Answer?.ValidUntilMillis ? step.Answer : null;
            if (step.Answer?.Result is { } answer)
            {
                if (answer.Error is { } tooLarge)
                {
                    run.Fail(context, at, tooLarge);
                    return;
                }

                run.Finish(at, answer);
                continue;
            }

            if (LacksObject(step))
            {
                // The object is large or cold. A quorum read finds it as well, unless it needs the primary's order.
                // But that read fetches the whole value, while the primary has a long string in memory.
                bool needsPrimary = run.IsLinearizable || StringCommands.ReadsFewBytes(((CommandOperation)step.Operation).Request);
                step.State = at == run.Steps.Length - 1 && !needsPrimary ? StepState.Declined : StepState.Waiting;
                return;
            }

            if (SiblingSetCodec.TryReadLone(step.Object, out ReadOnlyMemory<byte> payload, out long end))
            {
                run.Finish(at, command.Read((CommandOperation)step.Operation, payload, end, now));
                continue;
            }

            if (!CanAnswer(step.Object, out SiblingSet set))
                return;
            command.Restart(ClientView.SiblingsOf(set, now, withoutValues: false, forCommands: true, withTags: false), now);
            command.Run((CommandOperation)step.Operation);
            run.Finish(at, command.ResultOf(0, OperationResult.Nothing));
        }
    }

    // A quorum read of all owners repairs those that are behind.
    private void Repair(IActorContext context, Run run, int index)
    {
        (StoreKey key, ReadOnlyMemory<byte> stored) = (run.Steps[index].Key, run.Steps[index].Object);
        var all = new RequestOptions(R: routes.OwnersOf(context, run.Steps[index].Route!.Partition).Length)
        {
            ObjectBytesMax = CommandOperation.ReadBytesMax,
            WithoutContext = true,
            ForCommands = true,

            // Read whole, a paged value would arrive without its pages. No owner's head includes that form, so all would be repaired.
            Part = ObjectHead.NeedsPages(stored) && ObjectHead.TryDecode(stored, out ObjectHead head) && head.IsPaged && !head.KeepsPayload
                ? new PartQuery { Command = new(Request.Of("type", key.Name.ToArray()).Parts, false, options.Limits.ValueBytesMax, 0) }
                : null,
        };
        _repairsAt = context.Now + SamplePause;
        context.Send(context.Self with { Role = ActorRole.Gateway }, new GatewayGetRequest(new(key.Bucket, key.Name), all, context.Self));
    }

    private sealed class Batch
    {
        public List<CopyQuery> Keys { get; } = [];

        public List<(Run Run, int Index)> Steps { get; } = [];

        public Peer Peer { get; set; } = null!;

        public int Loop { get; set; }

        public long Epoch { get; set; }

        public ulong Ticket { get; set; }

        public TimeSpan SentAt { get; set; }
    }
}
