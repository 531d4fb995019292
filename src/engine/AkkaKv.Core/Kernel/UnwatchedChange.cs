using AkkaKv.Api;

namespace AkkaKv.Core.Kernel;

/// <summary>A key of a Redis database may read differently, and watches get no event. Sent to <see cref="ActorRole.EventLog"/>.</summary>
/// <param name="Key">Null for any key.</param>
internal sealed record UnwatchedChange(EntryKey? Key) : Message;

/// <summary>The host wants <see cref="UnwatchedChange"/> for the next seconds. Sent to each <see cref="ActorRole.Replica"/>.</summary>
internal sealed record UnwatchedChangesWanted : Message;
