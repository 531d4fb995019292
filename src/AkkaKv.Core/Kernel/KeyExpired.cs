namespace AkkaKv.Core.Kernel;

/// <summary>The last value of a replica's key has expired. Sent to <see cref="ActorRole.EventLog"/>, possibly more than once.</summary>
public sealed record KeyExpired(StoreKey Key, long AtMillis) : Message;
