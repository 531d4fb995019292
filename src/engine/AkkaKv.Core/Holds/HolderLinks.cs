using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>Tells the holds of one event loop which nodes this node reaches.</summary>
internal sealed class HolderLinks
{
    /// <summary>Null until it is known.</summary>
    public IReadOnlySet<NodeId>? Reachable { get; set; }

    public static HolderLinks Of(IActorContext context) => context.Shared.Find<HolderLinks>() ?? context.Shared.Add(new HolderLinks());

    public bool IsCut(NodeId node) => Reachable?.Contains(node) is false;
}
