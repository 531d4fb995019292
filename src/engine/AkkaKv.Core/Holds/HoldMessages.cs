using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The numbers travel between nodes.</summary>
public enum HoldEvent : byte
{
    /// <summary>An older transaction waits for the key, so the holder must not wait for another one.</summary>
    Wanted = 0,

    /// <summary>The hold ends soon, unless it is renewed.</summary>
    Lapsing = 1,

    /// <summary>The key is held for a blocked client, whose command has a reply now.</summary>
    Woken = 2,
}

/// <summary>From a key's primary to the coordinator of its holder. A third node may pass it on. Its loss costs only time.</summary>
/// <param name="Command">For a wake-up: the position of the command among those of the wait.</param>
public sealed record HoldNotice(TransactionId Holder, StoreKey Key, HoldEvent Event, int Command = 0) : Message;

/// <summary>A key has an intent that no coordinator attends to. Sent only within a node.</summary>
public sealed record IntentAbandoned(StoreKey Key, DecisionId Decision) : Message
{
    internal static void Report(IActorContext context, StoreKey key, DecisionId decision) =>
        context.Send(new Address(context.Self.Node, ActorRole.Transactions, 0), new IntentAbandoned(key, decision));
}

/// <summary>A key has had an intent or a decision for long. Sent only within a node.</summary>
public sealed record IntentDue(StoreKey Key) : Message
{
    /// <summary>A request waits for the key.</summary>
    internal bool IsAwaited { get; init; }
}

/// <summary>Woken clients have moved elements to these keys, whose turns come next. Sent only within a node.</summary>
/// <param name="Responses">Those of the writers, which wait for these turns.</param>
internal sealed record KeysReady(IReadOnlyList<StoreKey> Keys, IReadOnlyList<(Address To, Message Response)> Responses) : Message;

/// <summary>Lets waiting requests continue. As a timer, it also checks their deadlines.</summary>
internal sealed record HoldsDue(bool IsTimer) : Message;
