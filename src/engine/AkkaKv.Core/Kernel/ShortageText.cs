using AkkaKv.Api;

namespace AkkaKv.Core.Kernel;

/// <summary>Lets a refusal for lack of space say what fills the node.</summary>
internal static class ShortageText
{
    /// <summary>A node knows only its own store. Owners fill up together, so that usually explains the others' refusals too.</summary>
    public static KvError WithShortageOf(this KvError error, IActorContext context) =>
        error.Code == KvErrorCode.InsufficientStorage && context.Shared.Store?.Shortage is { } shortage
            ? ReplicaErrors.WithShortage(error, context.Self.Node.Name, shortage)
            : error;
}
