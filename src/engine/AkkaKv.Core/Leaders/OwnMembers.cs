using AkkaKv.Core.Groups;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>The members of logs on this node. Their host shares them with the actors of its event loop, which only read them.</summary>
internal sealed class OwnMembers
{
    public Dictionary<LogName, (Group Group, RaftMember Member)> ByName { get; } = [];
}
