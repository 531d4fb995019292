using System.Net;
using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <summary>Calls to the Redis facade of another node. Each is sent once, and its response may arrive on an event loop.</summary>
internal interface IFacadeCalls
{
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

/// <summary>Serves these calls. It starts on an event loop, so it must not block. An exception stops the node.</summary>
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

/// <summary>A node that carries these calls as messages of their own.</summary>
internal interface IFacadeHost : IFacadeCalls
{
    /// <summary>Those of the newest ring. No call may be sent without <see cref="Capabilities.PeerCalls"/>.</summary>
    Capabilities Capabilities { get; }

    /// <summary>The cluster has no primaries yet, and this node knows no member that prevents them.</summary>
    bool MayUpgradeSoon { get; }

    IFacadeHandler? Facade { get; set; }

    /// <summary>For each partition that one of these nodes owns: the first of them that would try to be its primary.</summary>
    IEnumerable<string> PreferredPrimariesAmong(IReadOnlyCollection<string> nodes);

    /// <summary>Requests <see cref="IFacadeHandler.NoteExpiry"/> for the next five seconds.</summary>
    void WantExpiries();

    /// <summary>Requests <see cref="IFacadeHandler.NoteUnwatchedChange"/> for the next five seconds.</summary>
    void WantUnwatchedChanges();
}
