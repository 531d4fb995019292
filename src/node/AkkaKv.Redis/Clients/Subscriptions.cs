using System.Buffers;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Each kind has names of its own. The numbers are sent between nodes.</summary>
internal enum TopicKind
{
    Channel = 0,
    Pattern = 1,
    Shard = 2,
}

/// <summary>A channel, or a pattern of channels.</summary>
internal readonly record struct Topic(byte[] Name, TopicKind Kind)
{
    // The pattern to which node-redis subscribes at a Sentinel. It does not hear "+switch-master".
    private static readonly Topic DownPattern = new([.. "[-+]sdown"u8], TopicKind.Pattern);

    public static Topic SwitchMaster { get; } = new([.. "+switch-master"u8], TopicKind.Channel);

    public static Topic MasterDown { get; } = new([.. "+sdown"u8], TopicKind.Channel);

    /// <summary>The channel of StackExchange.Redis for changes of its servers.</summary>
    public static Topic RolesChanged { get; } = new([.. "__Booksleeve_MasterChanged"u8], TopicKind.Channel);

    /// <summary>It is one of these three channels. StackExchange.Redis puts its channel prefix before them too.</summary>
    public bool IsAnnounced => EndsWith(SwitchMaster) || EndsWith(MasterDown) || EndsWith(RolesChanged);

    public bool IsPattern => Kind == TopicKind.Pattern;

    /// <summary>Only these topics start keyspace notifications, so that the pattern * does not.</summary>
    public bool IsKeyspace => Kind != TopicKind.Shard && Name.StartsWith("__key"u8);

    /// <summary>All its channels begin with these bytes.</summary>
    public ReadOnlySpan<byte> Prefix => IsPattern && Name.AsSpan().IndexOfAny(@"*?[\"u8) is >= 0 and var end ? Name.AsSpan(0, end) : Name;

    /// <summary>Such a subscription gets only a Sentinel's messages, and any other only those of applications.</summary>
    public bool IsOfSentinel(RedisClient subscriber) => subscriber.IsSentinel || Equals(SwitchMaster) || Equals(DownPattern);

    public bool EndsWith(Topic other) => Kind == other.Kind && Name.AsSpan().EndsWith(other.Name);

    public bool Equals(Topic other) => Kind == other.Kind && Name.SequenceEqual(other.Name);

    public override int GetHashCode() => BytesComparer.Instance.GetHashCode(Name);
}

/// <summary>The topics to which the clients of this node subscribe.</summary>
internal sealed class Subscriptions
{
    /// <summary>Grants name channels as the keys of this bucket.</summary>
    public const string Bucket = "channels";

    public const int ChannelBytesMax = 2 << 10;

    // Its entries in the tables of the node, of the client and of the patterns.
    private const int TopicOverheadBytes = 400;
    private const int HeldBytesMax = 256 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<Topic, HashSet<RedisClient>> _clients = [];
    private readonly PatternIndex _patterns = new();
    private readonly HashSet<Topic> _announced = [];
    private long _bytes;
    private int _keyspaceTopics;

    public bool HasKeyspace => Volatile.Read(ref _keyspaceTopics) > 0;

    /// <summary>Checks all topics of a command before its first <see cref="Add"/>.</summary>
    /// <exception cref="RedisException">A name is too long, or the node has no room for all.</exception>
    public void RequireRoom(RedisClient client, IReadOnlyList<Topic> topics)
    {
        foreach (Topic topic in topics)
        {
            if (topic.IsPattern)
                Glob.RequireLength(topic.Name);
            else if (!topic.IsKeyspace)
                RequireChannel(topic.Name);
        }

        _ = BytesWith(client, topics.Distinct().Sum(topic => BytesOf(client, topic)));
    }

    /// <summary>Subscribes, and confirms it under the lock: no message precedes the confirmation, and none after it is missed.</summary>
    /// <exception cref="RedisException">The node has no room for another topic.</exception>
    /// <returns>The confirmation if it belongs into the reply of EXEC; else no reply.</returns>
    public Reply Add(RedisClient client, Topic topic)
    {
        lock (_lock)
        {
            _bytes = BytesWith(client, BytesOf(client, topic));
            client.TopicCounts[(int)topic.Kind] += client.Channels.Add(topic) ? 1 : 0;
            _keyspaceTopics += _clients.TryAdd(topic, []) && topic.IsKeyspace ? 1 : 0;
            _clients[topic].Add(client);
            if (topic.IsPattern)
                _patterns.Add(topic.Name);
            if (topic.IsAnnounced)
                _announced.Add(topic);
            string kind = topic.Kind switch { TopicKind.Pattern => "psubscribe", TopicKind.Shard => "ssubscribe", _ => "subscribe" };
            Reply confirmation = client.Resp.Push(kind, Reply.Bulk(topic.Name), client.CountOf(topic.Kind));
            if (client.Transaction.IsOpen)
            {
                client.HeldMessages ??= new();
                return confirmation;
            }

            client.Output.Push(confirmation);
            return Reply.None;
        }
    }

    /// <summary>Sends the <see cref="RedisClient.HeldMessages"/>.</summary>
    public void Release(RedisClient client)
    {
        lock (_lock)
        {
            client.Output.Push(new Reply(client.HeldMessages!.WrittenMemory));
            client.HeldMessages = null;
        }
    }

    public void Remove(RedisClient client, Topic topic)
    {
        if (!client.Channels.Remove(topic))
            return;
        client.TopicCounts[(int)topic.Kind]--;
        lock (_lock)
        {
            _bytes -= topic.Name.Length + TopicOverheadBytes;
            _clients[topic].Remove(client);
            if (_clients[topic].Count > 0)
                return;
            _clients.Remove(topic);
            _announced.Remove(topic);
            if (topic.IsPattern)
                _patterns.Remove(topic.Name);
            _keyspaceTopics -= topic.IsKeyspace ? 1 : 0;
        }
    }

    /// <summary>Delivers under the lock, so that no message follows the end of a subscription.</summary>
    /// <returns>The number of subscriptions that got the message.</returns>
    /// <param name="written">The key of a notification, which is only for topics whose subscribers are disconnected at a gap.</param>
    /// <exception cref="RedisException">The channel is too long.</exception>
    public int Deliver(byte[] channel, byte[] message, EntryKey? written = null)
    {
        (bool isKeyspace, EntryKey subject) = (written is not null, written ?? new EntryKey(Bucket, channel));
        if (!isKeyspace)
            RequireChannel(channel);
        (Reply name, Reply body) = (Reply.Bulk(channel), Reply.Bulk(message));
        lock (_lock)
        {
            return Push(new Topic(channel, TopicKind.Channel), subject, "message", name, body) + PatternsOf(channel, isKeyspace)
                .Sum(pattern => Push(pattern, subject, "pmessage", Reply.Bulk(pattern.Name), name, body));
        }
    }

    /// <summary>Delivers the message of a PUBLISH or of an SPUBLISH.</summary>
    /// <exception cref="RedisException">The channel is too long.</exception>
    public int Deliver(TopicKind kind, byte[] channel, byte[] message)
    {
        if (kind != TopicKind.Shard)
            return Deliver(channel, message);
        RequireChannel(channel);
        (Reply name, Reply body) = (Reply.Bulk(channel), Reply.Bulk(message));
        lock (_lock)
            return Push(new Topic(channel, kind), new EntryKey(Bucket, channel), "smessage", name, body);
    }

    /// <exception cref="RedisException">The channel is too long.</exception>
    public static void RequireChannel(byte[] channel)
    {
        if (channel.Length > ChannelBytesMax)
            throw RedisException.Refused($"a channel must have at most {ChannelBytesMax} bytes; found {channel.Length}");
    }

    /// <summary>Sends the message of a Sentinel.</summary>
    /// <returns>The number of subscriptions that got it.</returns>
    public int Announce(Topic channel, byte[] message)
    {
        (Reply name, Reply body) = (Reply.Bulk(channel.Name), Reply.Bulk(message));
        lock (_lock)
        {
            return EndingWith(channel).Sum(topic => Push(topic, subject: null, "message", Reply.Bulk(topic.Name), body))
                + PatternsOf(channel.Name).Sum(pattern => Push(pattern, subject: null, "pmessage", Reply.Bulk(pattern.Name), name, body));
        }
    }

    /// <summary>Makes StackExchange.Redis check all its servers and their roles. Patterns and permissions do not apply.</summary>
    /// <remarks>With a channel prefix, its version 2 knows the message only without that prefix, and version 3 only with it.</remarks>
    public void AnnounceRoles()
    {
        lock (_lock)
        {
            (RedisClient Client, Topic Name)[] messages =
            [
                .. from topic in EndingWith(Topic.RolesChanged)
                   from client in _clients[topic]
                   where client.HeldMessages is null
                   from name in new[] { topic, Topic.RolesChanged }.Distinct()
                   select (client, name),
            ];
            foreach ((RedisClient client, Topic name) in messages)
                client.Output.Push(client.Resp.Push("message", Reply.Bulk(name.Name), "*"));
        }
    }

    /// <summary>The receivers of <see cref="Announce"/>.</summary>
    public RedisClient[] SwitchListeners()
    {
        lock (_lock)
        {
            return [.. new[] { Topic.SwitchMaster, Topic.MasterDown }.SelectMany(one => PatternsOf(one.Name).Concat(EndingWith(one)))
                .SelectMany(topic => _clients.GetValueOrDefault(topic)?.Where(topic.IsOfSentinel) ?? [])];
        }
    }

    public byte[][] NamesOf(TopicKind kind)
    {
        lock (_lock)
            return [.. _clients.Keys.Where(topic => topic.Kind == kind && CountOf(topic) > 0).Select(static topic => topic.Name)];
    }

    public int CountOf(Topic topic)
    {
        lock (_lock)
            return _clients.GetValueOrDefault(topic)?.Count(client => !topic.IsOfSentinel(client)) ?? 0;
    }

    /// <summary>The subscriptions to a channel, with those to its patterns.</summary>
    public int CountReceivers(Topic channel)
    {
        lock (_lock)
            return (channel.Kind == TopicKind.Shard ? [] : PatternsOf(channel.Name)).Append(channel).Sum(CountOf);
    }

    public void DisconnectKeyspace()
    {
        RedisClient[] clients;
        lock (_lock)
            clients = [.. _clients.Where(static one => one.Key.IsKeyspace).SelectMany(static one => one.Value)];
        Array.ForEach(clients, static client => client.Output.Abort());
    }

    private static long BytesOf(RedisClient client, Topic topic) =>
        client.Channels.Contains(topic) ? 0 : topic.Name.Length + TopicOverheadBytes;

    private long BytesWith(RedisClient client, long added)
    {
        (long bytes, long bytesMax) = (Volatile.Read(ref _bytes) + added, client.Node.Gate.Limits.ResponseBytesInFlightMax / 2);
        return bytes <= bytesMax ? bytes : throw new RedisException(
            $"ERR the subscriptions of a node may have {bytesMax} bytes, with {TopicOverheadBytes} for each beside its name "
            + "(half of Limits:ResponseBytesInFlightMax). Unsubscribe from some, or use another node.");
    }

    private Topic[] EndingWith(Topic channel) => [.. _announced.Where(topic => topic.EndsWith(channel))];

    // A pattern that takes too many steps would keep the lock from all publishers. Its subscribers miss the message, so they must leave.
    private List<Topic> PatternsOf(byte[] channel, bool onlyKeyspace = false)
    {
        (List<Topic> matching, List<RedisClient> slow, long stepsLeft) = ([], [], Glob.ExtraSteps);
        foreach (Topic pattern in _patterns.CandidatesFor(channel).Select(static name => new Topic(name, TopicKind.Pattern)))
        {
            bool? matches = onlyKeyspace && !pattern.IsKeyspace ? false : Glob.TryMatch(pattern.Name, channel, ref stepsLeft);
            if (matches is null)
                slow.AddRange(_clients[pattern]);
            else if (matches.Value)
                matching.Add(pattern);
        }

        slow.ForEach(static client => client.Output.Abort());
        return matching;
    }

    /// <param name="subject">Only users that may read it now get the message. Null for the message of a Sentinel.</param>
    private int Push(Topic topic, EntryKey? subject, params Reply[] parts)
    {
        (Reply? ofTwo, Reply? ofThree) = (default, default);
        RedisClient[] clients = [.. _clients.GetValueOrDefault(topic) ?? []];
        int receivers = 0;
        foreach (RedisClient client in clients)
        {
            if (topic.IsOfSentinel(client) != (subject is null)
                || (subject is not null && !client.Login.Allows(Permissions.Read, subject.Bucket, subject.Name.Span)))
                continue;
            receivers++;
            RespVersion resp = client.Resp;
            Reply message = resp.IsThree ? ofThree ??= resp.Push(parts) : ofTwo ??= resp.Push(parts);
            if (client.HeldMessages is not { } held)
                client.Output.Push(message);
            else if (held.WrittenCount + message.Bytes.Length <= HeldBytesMax)
                held.Write(message.Bytes.Span);
            else
                client.Output.Disconnect($"more than {HeldBytesMax} bytes of messages have waited for the reply of its EXEC");
        }

        return receivers;
    }
}
