using AkkaKv.Core.Agreement;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Histories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Watching;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Every message between nodes, with the roles that take it. <see cref="ProtoMapper"/>
/// converts those that are not packed. Tests compare the table with the protocol's records and with the envelope.
/// </summary>
internal static class MessageTable
{
    public static readonly MessageRegistration[] All = [.. OrdinaryKeys, .. Logs, .. Maintenance, .. Cluster, .. Facades];

    private static MessageRegistration[] OrdinaryKeys =>
    [
        // Reads, writes and scans.
        Of<ReplicaReadRequest>(ActorRole.Replica).AnsweredBy<ReplicaReadResponse>().KeyedBy(read => read.Key)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackReadRequest),
        Of<ReplicaReadResponse>(ActorRole.Request, ActorRole.AntiEntropy).SizedBy(read => read.Object.Length)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackReadResponse),
        Of<ReplicaMergeRequest>(ActorRole.Replica).AnsweredBy<ReplicaMergeResponse>().KeyedBy(merge => merge.Key)
            .SizedBy(merge => merge.Object.Length)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackMergeRequest),
        Of<ReplicaMergeResponse>(ActorRole.Request, ActorRole.Hints, ActorRole.AntiEntropy)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackMergeResponse),
        Of<HintStoreRequest>(ActorRole.Hints).AnsweredBy<ReplicaMergeResponse>().KeyedBy(store => store.Key)
            .SizedBy(store => store.Object.Length),
        Of<HintReadRequest>(ActorRole.Hints).AnsweredBy<ReplicaReadResponse>().KeyedBy(read => read.Key),
        Of<GatewayForwardedPutRequest>(ActorRole.Gateway).AnsweredBy<PutResponse>().SizedBy(put => put.Content.Payload.Length),
        Of<PutResponse>(ActorRole.Request).SizedBy(done => done.Result.ValueOrDefault?.Results.Length ?? 0),
        Of<GatewayOfferRequest>(ActorRole.Gateway).AnsweredBy<GatewayOfferResponse>(),
        Of<GatewayOfferResponse>(ActorRole.Request),
        Of<ReplicaScanRequest>(ActorRole.Replica).AnsweredBy<ReplicaScanResponse>().On(ScanMessages.ClassOf),
        Of<ReplicaScanResponse>(ActorRole.Request).On(ScanMessages.ClassOf),

        // Paged values.
        Of<PageFetchRequest>(ActorRole.Replica).AnsweredBy<PageFetchResponse>().KeyedBy(fetch => fetch.Key),
        Of<PageFetchResponse>(ActorRole.Request).SizedBy(fetch => fetch.Content.Length),
        Of<ReplicaViewRequest>(ActorRole.Replica).AnsweredBy<ReplicaViewResponse>().KeyedBy(view => view.Key),
        Of<ReplicaViewResponse>(ActorRole.Request)
            .SizedBy(view => view.Object.Length + view.Siblings.Sum(static one => one.Value.Length)),
    ];

    private static MessageRegistration[] Logs =>
    [
        // Appends of any size take one connection, because a member rejects one that overtakes another.
        Of<RaftEnvelopes>(ActorRole.Groups).SentBy(batch => batch.From).Packed(RaftMessages.Pack, RaftMessages.UnpackEnvelopes),
        Of<LeaderRequests>(ActorRole.Groups, ActorRole.Origin).AnsweredBy<LeaderResponses>().SizedBy(LeaderMessages.BytesOf)
            .Packed(LeaderMessages.Pack, LeaderMessages.UnpackRequests),
        Of<LeaderResponses>(ActorRole.Origin).SizedBy(LeaderMessages.BytesOf).Packed(LeaderMessages.Pack, LeaderMessages.UnpackResponses),
        Of<ClientWoken>(ActorRole.Origin).Packed(LeaderMessages.Pack, LeaderMessages.UnpackClientWoken),

        // Snapshots of strong keys.
        Of<RegisterSnapshotRequest>(ActorRole.Replica).AnsweredBy<RegisterResponse>().KeyedBy(read => read.Key),
        Of<RegisterResponse>(ActorRole.Request)
            .SizedBy(done => done.Result.ValueOrDefault?.Steps.Sum(static step => step.Value.Length) ?? 0),
    ];

    private static MessageRegistration[] Maintenance =>
    [
        // Reaping.
        Of<DeadKeysRequest>(ActorRole.Reaper).AnsweredBy<ReapCheckResponse>(),
        Of<DeadKeysAgreed>(ActorRole.Reaper),
        Of<ReapCheckResponse>(ActorRole.Reaping),
        Of<KeysUsed>(ActorRole.Eviction).SizedBy(used => used.Keys.Sum(static key => key.Bytes.Length)),

        // Trees and transfers are always bulk, because no client waits for them.
        Of<TreeNodesRequest>(ActorRole.Replica).AnsweredBy<TreeNodesResponse>().On(MessageClass.Bulk),
        Of<TreeNodesResponse>(ActorRole.AntiEntropy).On(MessageClass.Bulk),
        Of<TreeKeysRequest>(ActorRole.Replica).AnsweredBy<TreeKeysResponse>().On(MessageClass.Bulk),
        Of<TreeKeysResponse>(ActorRole.AntiEntropy).On(MessageClass.Bulk),
        Of<TreeKeysEnd>(ActorRole.Replica).On(MessageClass.Bulk),
        Of<TransferPullRequest>(ActorRole.TransferSource).AnsweredBy<TransferBatch>().On(MessageClass.Bulk),
        Of<TransferBatch>(ActorRole.Transfer).On(MessageClass.Bulk),
    ];

    private static MessageRegistration[] Cluster =>
    [
        // The members, their data directories and their configuration.
        Of<GossipDigest>(ActorRole.Membership).SentBy(digest => digest.From).On(MessageClass.Control),
        Of<GossipDelta>(ActorRole.Membership).SentBy(delta => delta.From).On(MessageClass.Control),
        Of<DirectoryReport>(ActorRole.Directories).On(MessageClass.Control),
        Of<TopologyDigest>(ActorRole.Topology).AnsweredBy<TopologyNews>(),
        Of<TopologyNews>(ActorRole.Topology).On(MessageClass.Bulk),
        Of<TopologyPollRequest>(ActorRole.Topology).AnsweredBy<TopologyPollResponse>(),
        Of<TopologyPollResponse>(ActorRole.Topology, ActorRole.Request).SentBy(status => status.From),

        // Decisions.
        Of<AgreementPrepare>(ActorRole.Agreement).AnsweredBy<AgreementPromised>().SentBy(prepare => prepare.Ballot.Proposer),
        Of<AgreementPromised>(ActorRole.Request).SentBy(vote => vote.From).SizedBy(vote => vote.AcceptedValue.Length),
        Of<AgreementAccept>(ActorRole.Agreement).AnsweredBy<AgreementAccepted>().SentBy(accept => accept.Ballot.Proposer)
            .SizedBy(accept => accept.Value.Length),
        Of<AgreementAccepted>(ActorRole.Request).SentBy(vote => vote.From),

        // Ids. The receiver of a request judges its count, and refuses one that it does not serve.
        Of<IdsRequest>(ActorRole.Ids).AnsweredBy<IdsResponse>(),
        Of<IdsResponse>(ActorRole.Ids),
    ];

    private static MessageRegistration[] Facades =>
    [
        // Watches. A feed has one pull in flight for each log, so their order does not matter.
        Of<EventPullRequest>(ActorRole.EventLog).AnsweredBy<EventPullResponse>(),
        Of<EventPullResponse>(ActorRole.EventFeed)
            .SizedBy(done => done.Batch.Events.Sum(static one => one.Key!.Name.Length + (one.Context?.Token.Length ?? 0))),

        // Histories.
        Of<LogPartRequest>(ActorRole.History).AnsweredBy<LogPartResponse>(),
        Of<LogPartResponse>(ActorRole.Request).SizedBy(done => done.Part?.Keys.Sum(static one => one.Key.Bytes.Length) ?? 0),

        // Calls between the facades of nodes. A caller waits for the response where the order matters.
        Of<PeerPublishRequest>(ActorRole.PeerCalls).AnsweredBy<PeerPublishResponse>().SizedBy(call => call.Body.Length),
        Of<PeerPublishResponse>(ActorRole.PeerCalls),
        Of<PeerEndpointRequest>(ActorRole.PeerCalls).AnsweredBy<PeerEndpointResponse>(),
        Of<PeerEndpointResponse>(ActorRole.PeerCalls),
        Of<PeerAvoidRequest>(ActorRole.PeerCalls).AnsweredBy<PeerAvoidResponse>(),
        Of<PeerAvoidResponse>(ActorRole.PeerCalls),
        Of<PeerOverviewRequest>(ActorRole.PeerCalls).AnsweredBy<PeerOverviewResponse>(),
        Of<PeerOverviewResponse>(ActorRole.PeerCalls).SizedBy(done => done.Json.Length),
        Of<PeerCommandRequest>(ActorRole.PeerCalls).AnsweredBy<PeerCommandResponse>().SizedBy(call => call.Command.Length),
        Of<PeerCommandResponse>(ActorRole.PeerCalls).SizedBy(done => done.Reply.Length),
    ];

    private static MessageRegistration<TMessage> Of<TMessage>(params ActorRole[] takenBy)
        where TMessage : Message => new(takenBy);
}
