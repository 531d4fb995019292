using AkkaKv.Api;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>A key with the number of its database.</summary>
internal readonly record struct RedisKey(int Database, byte[] Name)
{
    public EntryKey Entry => new(RedisDatabases.Buckets[Database], Name);

    /// <summary>A command whose first argument is this key.</summary>
    public Request Command(string name, params object[] arguments) => RespConnection.RequestOf([name, Name, .. arguments]);

    public bool Equals(RedisKey other) => Database == other.Database && Name.SequenceEqual(other.Name);

    public override int GetHashCode() => BytesComparer.Instance.GetHashCode(Name) + Database;
}
