using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>
/// Removes the votes on closed decisions from the store, one at a time. Without it each decision would cost a fact permanently.
/// </summary>
/// <remarks>
/// A removed vote is forgotten, so the voter must never vote on the decision again: the rules that closed it come from a durable
/// state, and later rules do not open it.
/// </remarks>
internal sealed class VoteCleaner(string prefix)
{
    /// <summary>The ticket of its writes.</summary>
    public const ulong Ticket = 0;

    private readonly SortedSet<string> _decisions = new(StringComparer.Ordinal);
    private string? _removing;

    /// <summary>Requests the names of the votes that earlier processes stored.</summary>
    public void Start(IActorContext context) => context.SendToStore(new FactListRequest(prefix, context.Self));

    public void OnListed(FactListResponse listed) => _decisions.UnionWith(listed.Names.Select(name => name[prefix.Length..]));

    /// <summary>Records that a vote on the decision is on the disk.</summary>
    public void Note(string decision) => _decisions.Add(decision);

    /// <summary>Removes the first vote that is no longer needed, unless a removal is under way.</summary>
    public void Clean(IActorContext context, IDecisionRules rules)
    {
        if (_removing is not null)
            return;
        foreach (string decision in _decisions)
        {
            if (rules.StageOf(decision) != DecisionStage.Closed)
                continue;
            _removing = decision;
            context.SendToStore(new FactWriteRequest(prefix + decision, default, Ticket, context.Self));
            return;
        }
    }

    /// <summary>Continues with the next vote; after a failure, when the rules change again.</summary>
    public void OnRemoved(IActorContext context, FactWriteResponse done, IDecisionRules rules)
    {
        if (done.IsDone && _removing is not null)
            _decisions.Remove(_removing);
        _removing = null;
        if (done.IsDone)
            Clean(context, rules);
    }
}
