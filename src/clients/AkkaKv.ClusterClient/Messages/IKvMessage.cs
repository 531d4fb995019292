using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>
/// A message between an actor system and AkkaKv's gateway, <c>/user/akkakv-gateway</c> on each node. The gateway answers
/// every request, also one that it does not know: see <see cref="KvFailure"/>.
/// </summary>
public interface IKvMessage;

/// <summary>A request about one key, so that a shard region can route it.</summary>
public interface IKvKeyRequest : IKvMessage
{
    /// <summary>The key.</summary>
    EntryKey Key { get; }
}

/// <summary>A <see cref="KvPut"/> or a <see cref="KvDelete"/>.</summary>
public interface IKvWriteRequest : IKvKeyRequest, IKvCorrelated;

/// <summary>A request whose response repeats a value of the sender, or that response.</summary>
public interface IKvCorrelated : IKvMessage
{
    /// <summary>The longest <see cref="CorrelationId"/>. Setting a longer one throws an <see cref="ArgumentException"/>.</summary>
    public const int CharsMax = 256;

    /// <summary>Any text by which the sender recognizes the response. Null for none.</summary>
    string? CorrelationId { get; }

    /// <summary>A copy with another id.</summary>
    IKvCorrelated WithCorrelationId(string? id);
}

internal static class Correlation
{
    public static string? Checked(string? id) => id?.Length > IKvCorrelated.CharsMax
        ? throw new ArgumentException($"A correlation id must have at most {IKvCorrelated.CharsMax} characters; found {id.Length}.")
        : id;
}
