using System.Collections.Immutable;
using AkkaKv.Core.Groups;

namespace AkkaKv.Core.Leaders;

/// <summary>What the origins of a node need to know of its member of one log.</summary>
/// <param name="LeaderRank">Null when it knows no leader of that term.</param>
internal sealed record OwnMember(Group Group, ulong Term, int? LeaderRank, bool IsRecovering);

/// <summary>The members of logs on this node. Only their host changes this object, and the origins of all event loops read it.</summary>
/// <remarks>Invariant: a member's term is here before any message of that term leaves the node. So an origin can witness a term.</remarks>
internal sealed class OwnMembers
{
    private volatile ImmutableDictionary<LogName, OwnMember> _byName = [];

    public OwnMember? Find(LogName log) => _byName.GetValueOrDefault(log);

    public void Set(OwnMember member) => _byName = _byName.SetItem(member.Group.Name, member);

    public void Remove(LogName log) => _byName = _byName.Remove(log);
}
