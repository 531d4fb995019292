using AkkaKv.Api;

namespace AkkaKv.Core.Kernel;

/// <summary>The last value of a key expires at this time. Sent to <see cref="ActorRole.EventLog"/>, possibly more than once.</summary>
public sealed record KeyExpired(EntryKey Key, long AtMillis) : Message;

/// <summary>The host wants <see cref="KeyExpired"/> for the next seconds. Sent to each <see cref="ActorRole.Expiry"/>.</summary>
public sealed record ExpiriesWanted : Message;
