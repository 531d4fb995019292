using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The options of CLIENT TRACKING.</summary>
/// <param name="Mode">bcast, optin or optout; null for the default.</param>
/// <param name="Redirect">The id of the connection that gets the messages; 0 for its own.</param>
internal sealed record TrackingOptions(string? Mode, long Redirect, bool NoLoop, IReadOnlyList<byte[]> Prefixes);

/// <summary>What one client may have in its cache. The lock of the <see cref="KeyTracker"/> guards its collections.</summary>
internal sealed class ClientTracking(RedisClient client, TrackingOptions options)
{
    public const string Channel = "__redis__:invalidate";

    private const int KeysPerMessage = 1024;

    public RedisClient Client => client;

    public TrackingOptions Options { get; set; } = options;

    /// <summary>CLIENT CACHING has made an exception for the next command or transaction.</summary>
    public bool HasException { get; set; }

    /// <summary>The running scripts whose reads it may cache. Only its own commands use this.</summary>
    public HashSet<Request> Scripts { get; } = [];

    /// <summary>The <see cref="RecentWrites.Now"/> before those scripts began.</summary>
    public long ScriptsBeganAt { get; set; }

    /// <summary>It has read them since their last invalidation.</summary>
    public HashSet<byte[]> Keys { get; } = new(BytesComparer.Instance);

    /// <summary>The keys of replies that are not sent yet. An invalidation before its reply would leave the old value cached.</summary>
    public HashSet<byte[]> Unanswered { get; } = new(BytesComparer.Instance);

    /// <summary>The invalidations that wait for those replies. Null invalidates all keys.</summary>
    public List<byte[]?> Delayed { get; } = [];

    /// <summary>Null when the connection of a redirection has ended, or belongs to another user.</summary>
    public RedisClient? Receiver => ReceiverOf(client, Options.Redirect);

    public static RedisClient? ReceiverOf(RedisClient client, long redirect) => redirect == 0 ? client
        : client.Node.Clients.TryGetValue(redirect, out RedisClient? other) && other.Login.UserName == client.Login.UserName ? other
        : null;

    /// <param name="key">Null for all.</param>
    /// <returns>No reply for a connection that cannot tell messages from replies.</returns>
    public static Reply MessageFor(RedisClient receiver, byte[]? key) =>
        MessageWith(receiver, key is null ? receiver.Resp.Null : Reply.Bulks([key]));

    /// <summary>Invalidates all its <see cref="Keys"/> by name. One push takes them, because many could overflow the queue.</summary>
    public void SendNames()
    {
        if (Keys.Count > 0 && Receiver is { } receiver)
            receiver.Output.Push(Reply.Join([.. Keys.Chunk(KeysPerMessage).Select(some => MessageWith(receiver, Reply.Bulks(some)))]));
    }

    public void Send(byte[]? key)
    {
        if (Receiver is { } receiver)
            receiver.Output.Push(MessageFor(receiver, key));
        else if (client.Resp.IsThree)
            client.Output.Push(client.Resp.Push("tracking-redir-broken", Options.Redirect));
    }

    private static Reply MessageWith(RedisClient receiver, Reply keys) => receiver.Resp.IsThree ? receiver.Resp.Push("invalidate", keys)
        : receiver.IsOnlySubscriber ? Reply.Array("message", Channel, keys)
        : Reply.None;
}
