using Akka.Cluster;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Members;

/// <summary>The names that members have reported. Each restart of a member has another address. Safe for several threads.</summary>
internal sealed class MemberNames
{
    /// <summary>The event of a removal is handled after the member is gone, and needs its name. So the last ones stay.</summary>
    public const int FormerMax = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<UniqueAddress, NodeId> _names = [];
    private readonly Queue<UniqueAddress> _former = new();

    public NodeId? Find(UniqueAddress member)
    {
        lock (_gate)
            return _names.TryGetValue(member, out NodeId name) ? name : null;
    }

    /// <summary>Adds a name, and forgets those whose members have been absent from <paramref name="present"/> the longest.</summary>
    public void Add(UniqueAddress member, NodeId name, IEnumerable<UniqueAddress> present)
    {
        lock (_gate)
        {
            _names[member] = name;
            Array.ForEach([.. _names.Keys.Except(present.Concat(_former))], _former.Enqueue);
            while (_former.Count > FormerMax)
                _names.Remove(_former.Dequeue());
        }
    }
}
