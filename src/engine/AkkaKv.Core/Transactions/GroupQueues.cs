using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Transactions;

/// <summary>Forms the groups of an event loop. Transactions that need a key of a running group wait for it, and form the next.</summary>
internal sealed class GroupQueues(KeyCalls calls, DecisionRecords records)
{
    private const int MembersMax = RegisterSteps.RequestsMax;

    // A group that was cut short has taken keys for members that did not run. So the next one is smaller, but has at least this size.
    private const int MembersMin = 8;

    private readonly Dictionary<ulong, GroupMember> _members = [];
    private readonly SortedDictionary<ulong, CommitGroup> _groups = [];
    private readonly Queue<CommitGroup> _starting = new();

    // By the declared keys of the groups that have no outcome yet.
    private readonly Dictionary<EntryKey, CommitGroup> _byKey = [];

    public int Count => _groups.Count;

    /// <summary>The groups that would leave intents to recovery if the node stopped now.</summary>
    public int Committing => _groups.Values.Count(static group => group.Coordinator.IsCommitting);

    public CommitGroup? Find(ulong number) => _groups.GetValueOrDefault(number);

    public void OnRequest(IActorContext context, TransactionRequest request)
    {
        if (request.IsFirst)
        {
            Add(context, new GroupMember(request.Attempt) { Request = request, ArrivedAt = context.Now });
            return;
        }

        GroupMember member = _members.GetValueOrDefault(request.Attempt.Number)
            ?? new(request.Attempt) { Failure = TransactionErrors.Conflict };
        Invariant.Require(member.Request is null, "a transaction has one request at a time", request.Attempt.Number);
        member.Request = request;
        if (member.Failure is { } failure)
            End(context, member, new TransactionResponse(failure));
        else
            member.Group!.OnRequest(context, member);
    }

    public void OnCall(IActorContext context, DraftCall call)
    {
        if (_members.GetValueOrDefault(call.Number) is { Failure: null, Group: { } group } member)
            group.OnCall(context, member, call);
    }

    public void OnAborted(IActorContext context, ulong number)
    {
        if (!_members.TryGetValue(number, out GroupMember? member))
            return;
        if (member is { Failure: null, Group: { } group })
            group.OnAborted(context, member);
        else
            End(context, member, new TransactionResponse(member.Failure = TransactionErrors.Conflict));
    }

    public void OnTick(IActorContext context)
    {
        foreach (CommitGroup group in _groups.Values.ToArray())
            group.OnTick(context);
    }

    /// <summary>Gives a member its last response.</summary>
    public void End(IActorContext context, GroupMember member, TransactionResponse response)
    {
        _members.Remove(member.Attempt.Number);
        member.Respond(context, response);
    }

    /// <summary>A group has its outcome, so the next one can run while its intents are applied.</summary>
    /// <param name="leftOver">Its members that have had no turn.</param>
    public void OnOutcome(IActorContext context, CommitGroup group, List<GroupMember> leftOver, bool hasFailed)
    {
        foreach (EntryKey key in group.Claimed)
            _byKey.Remove(key);
        if (leftOver.Count + group.Followers.Count == 0)
            return;
        List<GroupMember> waiting = [.. leftOver.Concat(group.Followers).Where(static one => one.Failure is null)];

        // While a key stays blocked, each group ends only its first member. The others must not wait for that one after the other.
        foreach (GroupMember late in hasFailed ? waiting.Where(one => context.Now - one.ArrivedAt > calls.Gateway.Timeout) : [])
            End(context, late, new TransactionResponse(late.Failure = TransactionErrors.Conflict));
        waiting.RemoveAll(static one => one.Failure is not null);
        if (waiting.Count > 0)
            Start(context, waiting, leftOver.Count == 0 ? MembersMax : Math.Clamp(2 * group.Turns, MembersMin, MembersMax));
    }

    public void OnEnded(ulong number) => _groups.Remove(number);

    private void Add(IActorContext context, GroupMember member)
    {
        _members.Add(member.Attempt.Number, member);
        foreach (EntryKey key in member.JoinsOthers ? member.Attempt.Keys : [])
        {
            if (!_byKey.TryGetValue(key, out CommitGroup? running))
                continue;
            running.Followers.Add(member);
            return;
        }

        Start(context, [member], membersMax: 1);
    }

    private void Start(IActorContext context, List<GroupMember> waiting, int membersMax)
    {
        TransactionAttempt first = waiting[0].Attempt;
        var workspace = new Workspace(calls.Gateway.Limits.ValueBytesMax, calls.Gateway.Transactions, new RandomSource(first.Number))
        {
            DefersWrites = first.MayShare,
        };
        int count = 0;
        while (count < Math.Min(waiting.Count, membersMax) && workspace.KeyCount < TransactionLimits.SharedKeysMax)
            workspace.Declare(waiting[count++].Attempt, isShared: waiting.Count > 2);
        var group = new CommitGroup(context.Self, waiting[..count], workspace, this, calls, records) { Followers = waiting[count..] };
        foreach (EntryKey key in waiting[0].JoinsOthers ? workspace.Keys : [])
        {
            if (_byKey.TryAdd(key, group))
                group.Claimed.Add(key);
        }

        _groups.Add(first.Number, group);

        // A group may end within its start, as for an invalid key. A long queue of such groups must not deepen the stack.
        _starting.Enqueue(group);
        if (_starting.Count > 1)
            return;
        for (; _starting.TryPeek(out CommitGroup? next); _starting.Dequeue())
            next.Start(context);
    }
}
