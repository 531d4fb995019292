using System.Net;
using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <summary>What the Redis facade and the launcher need from their node beside the API.</summary>
/// <remarks>A call to the facade of another node is sent once, and its response may arrive on an event loop.</remarks>
internal interface IFacadeHost
{
    /// <summary>The name of this node.</summary>
    string Self { get; }

    /// <summary>The other nodes that this one reaches now, without those that stop soon.</summary>
    IReadOnlyList<string> ReachablePeers { get; }

    /// <summary>The members that this node reaches now, in the order of preference for a position on the ring.</summary>
    IEnumerable<string> ReachableMembersAt(ulong token);

    /// <summary>Lets other owners take the writes that would be forwarded to this node, before it stops. It cannot be undone.</summary>
    /// <returns>True when the node coordinates no request now.</returns>
    Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken);

    ICommandStore Commands { get; }

    /// <summary>False until the founders of a new cluster have met.</summary>
    bool IsFounded { get; }

    IFacadeHandler? Facade { get; set; }

    /// <summary>For each partition that one of these nodes owns: the first of them that would try to be its leader.</summary>
    IEnumerable<string> PreferredPrimariesAmong(IReadOnlyCollection<string> nodes);

    /// <summary>What the commands of database 0 can do if only these nodes reach each other.</summary>
    SplitSide SideOf(IReadOnlyCollection<string> nodes);

    /// <summary>Requests <see cref="IFacadeHandler.NoteExpiry"/> for the next five seconds.</summary>
    void WantExpiries();

    /// <summary>Requests <see cref="IFacadeHandler.NoteUnwatchedChange"/> for the next five seconds.</summary>
    void WantUnwatchedChanges();

    /// <returns>The subscribers that have received the message; 0 without a response.</returns>
    Task<long> PublishAsync(string node, byte[] channel, byte[] message);

    /// <returns>Null without an address for clients of Redis Cluster, and without a response.</returns>
    Task<DnsEndPoint?> EndpointOfAsync(string node);

    /// <summary>The other node then directs no clients and no calls to this one until it returns.</summary>
    Task AnnounceStopAsync(string node);

    /// <summary>A command about the other node's scripts, subscribers or expired keys. It and its reply are RESP.</summary>
    /// <returns>Empty without a response.</returns>
    Task<ReadOnlyMemory<byte>> AskAsync(string node, ReadOnlyMemory<byte> call);
}

/// <summary>A group of nodes that reach each other.</summary>
internal enum SplitSide
{
    /// <summary>It refuses the writes of most keys.</summary>
    CutOff,

    /// <summary>It takes writes only because the cluster accepts them without a majority, and another group may be larger.</summary>
    Minority,

    /// <summary>It takes the writes of at least half of the keys, and no other group is better.</summary>
    Majority,
}

/// <summary>Serves the calls of other facades. It starts on an event loop, so it must not block. An exception stops the node.</summary>
internal interface IFacadeHandler
{
    DnsEndPoint? Endpoint { get; }

    /// <returns>The subscribers that have received the message.</returns>
    Task<int> DeliverAsync(ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message);

    Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> call);

    /// <summary>A replica of this node has found a key expired. The time is in Unix milliseconds.</summary>
    void NoteExpiry(EntryKey key, long expiredAt);

    /// <summary>A key may read differently without an event for watches, as after an eviction. Null for any key.</summary>
    void NoteUnwatchedChange(EntryKey? key);
}
