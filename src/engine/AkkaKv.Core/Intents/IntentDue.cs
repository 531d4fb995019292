using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Intents;

/// <summary>A key has had an intent or a decision for long. Sent only within a node.</summary>
public sealed record IntentDue(StoreKey Key) : Message
{
    /// <summary>A request waits for the key.</summary>
    internal bool IsAwaited { get; init; }
}
