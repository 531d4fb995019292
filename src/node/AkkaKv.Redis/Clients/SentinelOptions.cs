namespace AkkaKv.Redis.Clients;

/// <summary>What a node tells the clients of Redis Sentinel.</summary>
/// <param name="Host">Where clients reach this node.</param>
/// <param name="RedisPort">Its port for Redis clients.</param>
/// <param name="SentinelPort">The port on which it is only a Sentinel; 0 for none.</param>
/// <param name="Names">The masters that it lists. It answers for any other name too.</param>
internal sealed record SentinelOptions(string Host, int RedisPort, int SentinelPort, IReadOnlyList<string> Names);
