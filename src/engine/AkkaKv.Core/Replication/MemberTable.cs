using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Replication;

/// <summary>The open members of this node.</summary>
internal sealed class MemberTable
{
    /// <summary>The applied entries that a node keeps for lagging members: about a million small writes, each in its own entry.</summary>
    public const long KeptBytesMax = 384 << 20;

    private readonly Dictionary<LogName, HostedMember> _byName = [];

    public List<HostedMember> All { get; } = [];

    public OwnMembers Shared { get; } = new();

    public HostedMember? Find(LogName name) => _byName.GetValueOrDefault(name);

    /// <summary>True when all successors of the log have begun.</summary>
    public bool IsOver(LogName name) => All is [var first, ..] && name.Epoch < first.Group.Name.Epoch;

    /// <summary>Opens the members of the founding's ring.</summary>
    public void Adopt(IActorContext context, MemberServices node)
    {
        if (All.Count > 0)
            return;
        Group[] own = [.. new GroupMap(node.Ring).All.Where(group => group.RankOf(context.Self.Node) >= 0)];
        foreach (Group group in own)
        {
            (DurableLog records, StoredLog stored) = node.Store.Open(group.Name);
            records.KeptBytesMax = KeptBytesMax / own.Length;
            var member = new HostedMember(context, node, group, records, stored);
            member.OnStart(context, term: member.Raft.IsRecovering ? 0u : 1u);
            All.Add(member);
            _byName.Add(group.Name, member);
            Shared.ByName.Add(group.Name, (group, member.Raft));
        }
    }
}
