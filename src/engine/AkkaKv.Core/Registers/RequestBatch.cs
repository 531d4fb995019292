using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;

namespace AkkaKv.Core.Registers;

/// <summary>The waiting requests of one register. The oldest ones run together, and each takes effect at most once.</summary>
/// <remarks>
/// An accept without a majority may still be adopted by another proposer. So the content names this node's latest attempt, and a request
/// keeps its result of each attempt. Invariant: a request that was in one attempt is in all later ones, until it is answered.
/// </remarks>
internal sealed class RequestBatch(Proposer proposer, StoreKey key, RequestBound bound, int valueBytesMax)
{
    /// <summary>The requests of one attempt.</summary>
    public const int RequestsMax = 256;

    // A request may go through the whole content, on an event loop.
    private const int WorkBytesMax = 2 << 20;

    private readonly List<Pending> _requests = [];
    private ulong _attempt;
    private int _pageMisses;

    public bool IsEmpty => _requests.Count == 0;

    public bool HasAdmitted => _requests is [{ IsAdmitted: true }, ..];

    /// <summary>An earlier attempt may still take effect. Only a later accept settles that.</summary>
    public bool IsInDoubt => _requests is [{ Attempts.Count: > 0 }, ..];

    public bool YieldsWholly => _requests.TrueForAll(static pending => pending.Call.Yields);

    /// <summary>A later step confirms what these requests read.</summary>
    public bool NeedsOnlyOwnCopy =>
        _requests.TrueForAll(static one => one.Call.Operation is ReadAccess { Mode: AccessMode.OwnCopy });

    /// <summary>The number of requests of the latest <see cref="Run"/>.</summary>
    public int Count { get; private set; }

    public void Add(IActorContext context, RegisterRequest call) =>
        _requests.Add(new Pending(call, context.StartTimer(call.Request.Timeout!.Value, new RegisterDeadline(call)), context.Now));

    /// <summary>The oldest request has used so much of its time that a prepare and an accept may need the rest.</summary>
    public bool IsUrgent(TimeSpan now) => _requests is [var oldest, ..] && now - oldest.ArrivedAt > oldest.Call.Request.Timeout / 8;

    /// <summary>Lets the present requests run. A later one must not be answered from a vote that was given before it arrived.</summary>
    public void Admit() => _requests.ForEach(static pending => pending.IsAdmitted = true);

    /// <summary>Runs the oldest requests. Their versions follow the ballot.</summary>
    /// <param name="holdsRound">This node can write under the next ballot without a prepare.</param>
    public RegisterContent Run(IActorContext context, RegisterContent content, ulong ballot, bool holdsRound)
    {
        (ulong? adopted, LockRules locks) = (AdoptedIn(content), LocksAt(context));
        _requests.ForEach(static pending => pending.Result = null);
        (long work, RegisterContent start) = (0, content);
        for (Count = 0; Count < Math.Min(_requests.Count, RequestsMax) && _requests[Count].IsAdmitted; Count++)
        {
            Pending pending = _requests[Count];
            if (pending.Result is not null)
                continue; // It has run with the command before it.
            if (Count > 0 && (work += content.Bytes) > WorkBytesMax && pending.Attempts.Count == 0)
                break;
            if (pending.Attempts.FindIndex(attempt => attempt.Number == adopted) is >= 0 and var index)
            {
                pending.Result = pending.Attempts[index].Result;
                continue;
            }

            if (pending.Call.Operation is KeyAccess)
            {
                // A batch of reads takes no ballots, and the next write must cover the dots of a draft that begins here.
                long version = (long)ballot + 1 + (ReferenceEquals(content, start) ? 0 : Count);
                RegisterRequest call = pending.Call with { NeedsRound = !holdsRound || !ReferenceEquals(content, start) };
                (pending.Result, content) = RegisterValue.Access(context, content, call, version, locks, valueBytesMax);
                continue;
            }

            if (!content.Intent.IsEmpty)
            {
                pending.Result = TransactionErrors.Unsettled;
                continue;
            }

            if (pending.Call.Operation is CommandOperation command)
            {
                long version = (long)ballot + Count + 1;
                content = command.IsCleanup ? Clean(context, content, pending, version) : RunCommands(context, content, version, locks);
                continue;
            }

            var change = new RegisterChange(content, pending.Call, (long)ballot + Count + 1, locks, valueBytesMax)
            {
                Recent = RecentTimes.Of(context),
                FirstVersionAfterLoss = proposer.FirstVersionAfterLoss,
            };
            (pending.Result, content) = (change.Run(), change.Content);
        }

        return content;
    }

    /// <summary>As <see cref="Run"/>, on a content with pages.</summary>
    /// <returns>Null at a cold page. The vote then arrives again.</returns>
    public RegisterContent? RunWarm(IActorContext context, RegisterContent content, ulong ballot, bool holdsRound, Message vote)
    {
        RegisterContent? changed = null;
        return PageStore.Of(context).Cold.TryRun(
            context, ref _pageMisses, vote, () => _ = (changed = Run(context, content, ballot, holdsRound)).Tree.Entries.Index)
            ? changed
            : null;
    }

    /// <summary>The latest run is proposed.</summary>
    /// <returns>The number of that attempt.</returns>
    public ulong Record(RandomSource random)
    {
        _attempt = random.NextUInt64();
        foreach (Pending pending in _requests.Take(Count))
            pending.Attempts.Add((_attempt, pending.Result!.Value));
        return _attempt;
    }

    /// <summary>No acceptor has stored the latest attempt.</summary>
    public void Withdraw() => _requests.ForEach(pending => pending.Attempts.RemoveAll(one => one.Number == _attempt));

    /// <summary>A majority has agreed to the latest run.</summary>
    public void Complete(IActorContext context) => Answer(context, pending =>
        pending.Result is { } result ? RegisterSnapshots.Begin(context, context.Self, pending.Call.Key, result) : pending.Result);

    /// <summary>Refuses the requests that cannot have had an effect, so that another owner may run them.</summary>
    public void Refuse(IActorContext context, KvError error) => Fail(context, pending => pending.MayAppear ? null : error);

    /// <summary>Leaves the reads that have met a write to the primary.</summary>
    public void Yield(IActorContext context) => Fail(context, static pending => pending.Call.Yields ? StrongErrors.Contended() : null);

    public void RefuseSmallReads(IActorContext context, int bytes) => Fail(context, pending =>
        pending.Call.Request is { ObjectBytesMax: > 0 and var max, IsRead: true } && bytes > max
            ? RequestErrors.ObjectTooLarge(bytes, max)
            : null);

    /// <param name="call">Null for all requests.</param>
    public void GiveUp(IActorContext context, RegisterRequest? call, IReadOnlyList<string> missing) => Fail(
        context,
        pending => call is null || ReferenceEquals(pending.Call, call) ? StrongErrors.NoMajority(pending.MayAppear, missing) : null);

    /// <summary>Ends all requests when the content cannot show whether they have taken effect.</summary>
    /// <remarks>
    /// 1. An accept of this node reaches a minority, and another proposer adopts it.
    /// 2. The accepts of further nodes push its mark out of the content.
    /// 3. Another attempt would run the requests a second time.
    /// </remarks>
    public void GiveUpUntraceable(IActorContext context, RegisterContent? content)
    {
        if (content is { Marks.Length: RegisterContent.MarksMax } && IsInDoubt && AdoptedIn(content) is null)
            GiveUp(context, call: null, missing: []);
    }

    // This node's latest attempt that the content includes; null for none.
    private ulong? AdoptedIn(RegisterContent content) =>
        content.Marks.Where(mark => mark.Node == proposer.Node).Select(static mark => (ulong?)mark.Attempt).FirstOrDefault();

    private LockRules LocksAt(IActorContext context) => new(lease => proposer.Leases.AgeOf(key, lease, context.Now));

    // The requests of an adopted attempt come first, so none of these has taken effect.
    private RegisterContent RunCommands(IActorContext context, RegisterContent content, long version, LockRules locks)
    {
        RegisterRequest first = _requests[Count].Call;
        RegisterRequest[] calls = [.. _requests.Take(Count..RequestsMax)
            .TakeWhile(next => next.IsAdmitted && RegisterCommands.ShareKey(first, next.Call)).Select(static next => next.Call)];
        var commands = new RegisterCommands(content, calls, version, locks, valueBytesMax) { Recent = RecentTimes.Of(context) };
        foreach ((int index, KvResult<StrongResult> result) in commands.Run(context.Random, calls.Length).Index())
            _requests[Count + index].Result = result;
        return commands.Content;
    }

    private RegisterContent Clean(IActorContext context, RegisterContent content, Pending pending, long version)
    {
        var keys = new KeyWrites(pending.Call, version, valueBytesMax);
        RegisterContent cleaned = RegisterCleanup.Run(content, pending.Call, keys, RecentTimes.Of(context));
        OperationResult result = ReferenceEquals(cleaned, content) ? OperationResult.Nothing : OperationResult.Cleaned;
        pending.Result = new StrongResult(Succeeded: true, [new StepResult(0) { Value = result.Reply }]);
        return cleaned;
    }

    private void Fail(IActorContext context, Func<Pending, KvError?> errorOf) =>
        Answer(context, pending => errorOf(pending) is { } error ? error : default(KvResult<StrongResult>?));

    private void Answer(IActorContext context, Func<Pending, KvResult<StrongResult>?> resultOf) => _requests.RemoveAll(pending =>
    {
        if (resultOf(pending) is not { } result)
            return false;
        bound.Leave();
        context.CancelTimer(pending.Deadline);
        proposer.End(context, pending.Call, result, pending.ArrivedAt);
        return true;
    });

    private sealed record Pending(RegisterRequest Call, TimerId Deadline, TimeSpan ArrivedAt)
    {
        public List<(ulong Number, KvResult<StrongResult> Result)> Attempts { get; } = [];

        /// <summary>Null unless it was in the latest run.</summary>
        public KvResult<StrongResult>? Result { get; set; }

        public bool IsAdmitted { get; set; }

        public bool MayAppear => Attempts.Count > 0 && !Call.Request.IsRead;
    }
}
