using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Services;

/// <summary>Requests to the node's gateways about the cluster and the node.</summary>
internal sealed class GatewayCalls(INodeRuntime runtime, NodeId self, int partitions, int loops)
{
    private long _shedRequests;

    /// <summary>The requests that were refused before they reached a gateway.</summary>
    public long ShedRequests => Interlocked.Read(ref _shedRequests);

    /// <summary>The node has an actor at <see cref="ActorRole.Directories"/>.</summary>
    public bool ChecksDirectory { get; init; }

    /// <summary>The coordinator of the caller's transactions.</summary>
    public Address Origin => new(self, ActorRole.Origin, (ulong)runtime.CallerLoop);

    /// <summary>Null for an invalid key, which any gateway refuses.</summary>
    public static StoreKey? HashOf(EntryKey key) =>
        StoreKey.CanBe(key.Bucket, key.Name.Span) ? StoreKey.Holding(key.Bucket, key.Name.Span) : null;

    public void CountShedRequest() => Interlocked.Increment(ref _shedRequests);

    public KvError Stopped(KvOutcome outcome) => NodeErrors.Stopped(self.Name, outcome);

    /// <summary>The error of a request that could not be sent.</summary>
    public KvError Busy()
    {
        if (runtime.Stopped.IsCompleted)
            return Stopped(KvOutcome.NotAttempted);
        CountShedRequest();
        return NodeErrors.Busy(self.Name);
    }

    /// <summary>The gateway on the loop of the key's partition, so that the request never changes loops.</summary>
    public Address Of(StoreKey? key) =>
        Of(LoopRoute.Of(ActorRole.Replica, (ulong)new Token(key?.Hash ?? 0).PartitionIn(partitions), loops));

    /// <summary>The gateway for commands. A log's leader is on the first loop for all keys, so the request stays on the caller's.</summary>
    public Address ForCommands => Of(runtime.CallerLoop);

    /// <summary>The gateway on an event loop.</summary>
    public Address Of(int loop) => new(self, ActorRole.Gateway, (ulong)loop);

    /// <summary>Each gateway's view of the members; null for one that is busy or has stopped.</summary>
    /// <remarks>Each gateway learns the ring by itself. Until then its view is empty, and it refuses its share of the keys.</remarks>
    public Task<GatewayMembersResponse?[]> ViewsAsync() => Task.WhenAll(Enumerable.Range(0, loops).Select(loop =>
        AskAsync<GatewayMembersResponse>(static replyTo => new GatewayMembersRequest(replyTo), default, loop).AsTask()));

    /// <summary>What the node knows of its directory and of lost copies; null when it is busy or has stopped.</summary>
    public async ValueTask<DirectoryStatusResponse?> DirectoryAsync() => ChecksDirectory
        ? await AskAsync<DirectoryStatusResponse>(ActorRole.Directories, static to => new DirectoryStatusRequest(to), default)
        : new(DirectoryStage.Current, IsAdmitting: true, [], CopyLoss.None);

    public async ValueTask<KvResult<ClusterConfiguration>> ConfigurationAsync(CancellationToken cancellation) =>
        await AskAsync<ConfigurationResponse>(ActorRole.Topology, static to => new ConfigurationRequest(to), cancellation) is { } known
            ? known.Configuration
            : Busy();

    /// <inheritdoc cref="Listings.AskIndex"/>
    public async Task<KvResult<Listing>> ListAsync(string? bucket, ulong hash, IndexQuery query, CancellationToken cancellation)
    {
        int loop = LoopRoute.Of(ActorRole.Replica, (ulong)new Token(hash).PartitionIn(partitions), loops);
        var reply = await AskAsync<Message>(replyTo => new GatewayScanRequest(bucket, hash, replyTo) { Query = query }, cancellation, loop);
        return reply is ListingResponse done ? done.Result : (reply as ScanResponse)?.Result.Error ?? Busy();
    }

    /// <summary>Sends a request; null when the node is busy or has stopped.</summary>
    public ValueTask<TReply?> AskAsync<TReply>(Func<Address, Message> make, CancellationToken cancellationToken, int loop = 0)
        where TReply : Message => AskAsync<TReply>(Of(loop), make, cancellationToken);

    /// <summary>The same for the node's only actor of a role.</summary>
    public ValueTask<TReply?> AskAsync<TReply>(ActorRole role, Func<Address, Message> make, CancellationToken cancellationToken)
        where TReply : Message => AskAsync<TReply>(new Address(self, role, 0), make, cancellationToken);

    /// <summary>The same for another actor of the node.</summary>
    public async ValueTask<TReply?> AskAsync<TReply>(Address to, Func<Address, Message> make, CancellationToken cancellationToken)
        where TReply : Message
    {
        bool isAsked = runtime.TryAsk(
            to, make, static (make, replyTo) => make(replyTo), cancellationToken, out ValueTask<Message> reply);
        if (!isAsked)
            return null;
        try
        {
            return (TReply)await reply;
        }
        catch (NodeStoppedException)
        {
            return null;
        }
    }
}
