using AkkaKv.Core.Agreement;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Legacy;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Watching;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Every message between nodes, with the first version of the protocol that has it and the roles that take it. <see cref="ProtoMapper"/>
/// converts those that are not packed. Tests compare the table with the protocol's records and with the envelope.
/// </summary>
internal static class MessageTable
{
    public static readonly MessageRegistration[] All =
        [.. OrdinaryKeys, .. Consensus, .. Transactions, .. Maintenance, .. Cluster, .. Facades];

    private static MessageRegistration[] OrdinaryKeys =>
    [
        // Reads, writes and scans.
        Of<ReplicaReadRequest>(since: 1, ActorRole.Replica).AnsweredBy<ReplicaReadResponse>().KeyedBy(read => read.Key)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackReadRequest),
        Of<ReplicaReadResponse>(since: 1, ActorRole.Request, ActorRole.AntiEntropy).SizedBy(read => read.Object.Length)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackReadResponse),
        Of<ReplicaMergeRequest>(since: 1, ActorRole.Replica).AnsweredBy<ReplicaMergeResponse>().KeyedBy(merge => merge.Key)
            .SizedBy(merge => merge.Object.Length)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackMergeRequest),
        Of<ReplicaMergeResponse>(since: 1, ActorRole.Request, ActorRole.Hints, ActorRole.AntiEntropy)
            .Packed(ReplicaMessages.Pack, ReplicaMessages.UnpackMergeResponse),
        Of<HintStoreRequest>(since: 1, ActorRole.Hints).AnsweredBy<ReplicaMergeResponse>().KeyedBy(store => store.Key)
            .SizedBy(store => store.Object.Length),
        Of<HintReadRequest>(since: 1, ActorRole.Hints).AnsweredBy<ReplicaReadResponse>().KeyedBy(read => read.Key),
        Of<GatewayForwardedPutRequest>(since: 1, ActorRole.Gateway).AnsweredBy<PutResponse>().SizedBy(put => put.Content.Payload.Length),
        Of<PutResponse>(since: 1, ActorRole.Request).SizedBy(done => done.Result.ValueOrDefault?.Results.Length ?? 0),
        Of<GatewayOfferRequest>(since: 1, ActorRole.Gateway).AnsweredBy<GatewayOfferResponse>(),
        Of<GatewayOfferResponse>(since: 1, ActorRole.Request),
        Of<ReplicaScanRequest>(since: 3, ActorRole.Replica).AnsweredBy<ReplicaScanResponse>().On(MessageClass.Bulk),
        Of<ReplicaScanResponse>(since: 3, ActorRole.Request).On(MessageClass.Bulk),

        // The turns of unordered commands.
        Of<TurnRequest>(since: 8, ActorRole.Gateway).AnsweredBy<TurnResponse>().Packed(TurnMessages.Pack, TurnMessages.UnpackRequest),
        Of<TurnResponse>(since: 8, ActorRole.Request).Packed(TurnMessages.Pack, TurnMessages.UnpackResponse),

        // Paged values.
        Of<PageFetchRequest>(since: 7, ActorRole.Replica).AnsweredBy<PageFetchResponse>().KeyedBy(fetch => fetch.Key),
        Of<PageFetchResponse>(since: 7, ActorRole.Request).SizedBy(fetch => fetch.Content.Length),
        Of<DraftCopyRequest>(since: 8, ActorRole.Replica).AnsweredBy<ReplicaMergeResponse>().KeyedBy(copy => copy.Key),
        Of<ReplicaViewRequest>(since: 7, ActorRole.Replica).AnsweredBy<ReplicaViewResponse>().KeyedBy(view => view.Key),
        Of<ReplicaViewResponse>(since: 7, ActorRole.Request)
            .SizedBy(view => view.Object.Length + view.Siblings.Sum(static one => one.Value.Length)),
    ];

    private static MessageRegistration[] Consensus =>
    [
        // Strong buckets.
        Of<RegisterRequest>(since: 6, ActorRole.Replica, ActorRole.Order).AnsweredBy<RegisterResponse>().KeyedBy(call => call.Key)
            .SizedBy(call => call.Request.Steps.Sum(static step => step.Value.Length) + (call.Operation?.Bytes ?? 0)),
        Of<RegisterResponse>(since: 6, ActorRole.Request)
            .SizedBy(done => done.Result.ValueOrDefault?.Steps.Sum(static step => step.Value.Length) ?? 0),
        Of<RegisterVoteRequest>(since: 6, ActorRole.Replica).AnsweredBy<RegisterVoteResponse>().KeyedBy(vote => vote.Key)
            .SizedBy(vote => vote.Value?.Payload.Length ?? vote.Object.Length),
        Of<RegisterVoteResponse>(since: 6, ActorRole.Replica).SizedBy(vote => vote.Value?.Payload.Length ?? vote.Object.Length),

        // Ordered writes.
        Of<OrderRequest>(since: 7, ActorRole.Order).KeyedBy(request => request.Key).SizedBy(request => request.Operation.Bytes)
            .Packed(OrderMessages.Pack, OrderMessages.UnpackOrderRequest),
        Of<OrderResponse>(since: 7, ActorRole.Order, ActorRole.Runs).SizedBy(done => done.Result?.ValueOrDefault?.Reply.Length ?? 0)
            .Packed(OrderMessages.Pack, OrderMessages.UnpackOrderResponse),
        Of<OrderVoteRequest>(since: 7, ActorRole.Replica).AnsweredBy<OrderVoteResponse>().KeyedBy(vote => vote.Key)
            .SizedBy(vote => vote.Object.Length)
            .Packed(OrderMessages.Pack, OrderMessages.UnpackOrderVoteRequest),
        Of<OrderVoteResponse>(since: 7, ActorRole.Order).SizedBy(vote => vote.Object.Length)
            .Packed(OrderMessages.Pack, OrderMessages.UnpackOrderVoteResponse),
        Of<AcceptsRequest>(since: 7, ActorRole.Order).AnsweredBy<AcceptsResponse>()
            .Packed(AcceptMessages.Pack, AcceptMessages.UnpackAcceptsRequest),
        Of<AcceptsResponse>(since: 7, ActorRole.Batches).Packed(AcceptMessages.Pack, AcceptMessages.UnpackAcceptsResponse),
        Of<CommandsDone>(since: 7, ActorRole.Runs).Packed(AcceptMessages.Pack, AcceptMessages.UnpackCommandsDone),

        // Choosing and finding a primary.
        Of<PrimaryRequest>(since: 7, ActorRole.Order),
        Of<PrimaryResponse>(since: 7, ActorRole.Order),
        Of<PreVoteRequest>(since: 7, ActorRole.Order).AnsweredBy<PreVoteResponse>(),
        Of<PreVoteResponse>(since: 7, ActorRole.Order),
        Of<TermEnded>(since: 7, ActorRole.Order),
        Of<Detour>(since: 7, ActorRole.Order).KeyedBy(DetourMessages.PartitionKeyOf).On(DetourMessages.ClassOf),

        // Runs of commands.
        Of<BatchRequest>(since: 7, ActorRole.Batches).SizedBy(batch => batch.Requests.Sum(static one => one.Operation.Bytes))
            .Packed(BatchMessages.Pack, BatchMessages.UnpackBatchRequest),
        Of<BatchResponse>(since: 7, ActorRole.Runs).Packed(BatchMessages.Pack, BatchMessages.UnpackBatchResponse),
        Of<BatchDecided>(since: 7, ActorRole.Batches).Packed(BatchMessages.Pack, BatchMessages.UnpackBatchDecided),
        Of<CopiesRequest>(since: 7, ActorRole.Batches).AnsweredBy<CopiesResponse>()
            .Packed(BatchMessages.Pack, BatchMessages.UnpackCopiesRequest),
        Of<CopiesResponse>(since: 7, ActorRole.Runs).SizedBy(response => response.Copies.Sum(static copy => copy.Object.Length))
            .Packed(BatchMessages.Pack, BatchMessages.UnpackCopiesResponse),
    ];

    private static MessageRegistration[] Transactions =>
    [
        Of<HoldNotice>(since: 7, ActorRole.Transactions),
        Of<StepsRequest>(since: 8, ActorRole.Batches).AnsweredBy<StepsResponse>().SizedBy(batch => batch.Steps[0].Operation.Bytes)
            .Packed(StepMessages.Pack, StepMessages.UnpackStepsRequest),

        // A large reply travels alone.
        Of<StepsResponse>(since: 8, ActorRole.Transactions).SizedBy(done => done.Results[0].Result?.ValueOrDefault?.Reply.Length ?? 0)
            .Packed(StepMessages.Pack, StepMessages.UnpackStepsResponse),
        Of<ProgramRequest>(since: 8, ActorRole.Transactions).AnsweredBy<ProgramResponse>().SizedBy(request => request.Body.Length)
            .Packed(ProgramMessages.Pack, ProgramMessages.UnpackProgramRequest),
        Of<ProgramResponse>(since: 8, ActorRole.Transactions).SizedBy(response => response.Result.Length)
            .Packed(ProgramMessages.Pack, ProgramMessages.UnpackProgramResponse),
        Of<ConsentRequest>(since: 8, ActorRole.Transactions).AnsweredBy<ConsentResponse>().SizedBy(request => request.Result.Length)
            .Packed(ProgramMessages.Pack, ProgramMessages.UnpackConsentRequest),
        Of<ConsentResponse>(since: 8, ActorRole.Transactions).Packed(ProgramMessages.Pack, ProgramMessages.UnpackConsentResponse),
    ];

    private static MessageRegistration[] Maintenance =>
    [
        // Reaping.
        Of<DeadKeysRequest>(since: 9, ActorRole.Reaper).AnsweredBy<ReapCheckResponse>(),
        Of<DeadKeysAgreed>(since: 9, ActorRole.Reaper),
        Of<ReapCheckResponse>(since: 1, ActorRole.Reaping),

        // Trees and transfers are always bulk, because no client waits for them.
        Of<TreeNodesRequest>(since: 1, ActorRole.Replica).AnsweredBy<TreeNodesResponse>().On(MessageClass.Bulk),
        Of<TreeNodesResponse>(since: 1, ActorRole.AntiEntropy).On(MessageClass.Bulk),
        Of<TreeKeysRequest>(since: 1, ActorRole.Replica).AnsweredBy<TreeKeysResponse>().On(MessageClass.Bulk),
        Of<TreeKeysResponse>(since: 1, ActorRole.AntiEntropy).On(MessageClass.Bulk),
        Of<TreeKeysEnd>(since: 1, ActorRole.Replica).On(MessageClass.Bulk),
        Of<TransferPullRequest>(since: 2, ActorRole.TransferSource).AnsweredBy<TransferBatch>().On(MessageClass.Bulk),
        Of<TransferBatch>(since: 2, ActorRole.Transfer).On(MessageClass.Bulk),
    ];

    private static MessageRegistration[] Cluster =>
    [
        // The members, their data directories and their configuration.
        Of<GossipDigest>(since: 1, ActorRole.Membership).SentBy(digest => digest.From).On(MessageClass.Control),
        Of<GossipDelta>(since: 1, ActorRole.Membership).SentBy(delta => delta.From).On(MessageClass.Control),
        Of<DirectoryReport>(since: 9, ActorRole.Directories).On(MessageClass.Control),
        Of<TopologyDigest>(since: 2, ActorRole.Topology).AnsweredBy<TopologyNews>(),
        Of<TopologyNews>(since: 2, ActorRole.Topology).On(MessageClass.Bulk),
        Of<TopologyPollRequest>(since: 2, ActorRole.Topology).AnsweredBy<TopologyPollResponse>(),
        Of<TopologyPollResponse>(since: 2, ActorRole.Topology, ActorRole.Request).SentBy(status => status.From),

        // Decisions.
        Of<AgreementPrepare>(since: 2, ActorRole.Agreement).AnsweredBy<AgreementPromised>().SentBy(prepare => prepare.Ballot.Proposer),
        Of<AgreementPromised>(since: 2, ActorRole.Request).SentBy(vote => vote.From).SizedBy(vote => vote.AcceptedValue.Length),
        Of<AgreementAccept>(since: 2, ActorRole.Agreement).AnsweredBy<AgreementAccepted>().SentBy(accept => accept.Ballot.Proposer)
            .SizedBy(accept => accept.Value.Length),
        Of<AgreementAccepted>(since: 2, ActorRole.Request).SentBy(vote => vote.From),

        // Ids. The receiver of a request judges its count, and refuses one that it does not serve.
        Of<IdsRequest>(since: 2, ActorRole.Ids).AnsweredBy<IdsResponse>(),
        Of<IdsResponse>(since: 2, ActorRole.Ids),
    ];

    private static MessageRegistration[] Facades =>
    [
        // Watches. A feed has one pull in flight for each log, so their order does not matter.
        Of<EventPullRequest>(since: 7, ActorRole.EventLog).AnsweredBy<EventPullResponse>(),
        Of<EventPullResponse>(since: 7, ActorRole.EventFeed)
            .SizedBy(done => done.Batch.Events.Sum(static one => one.Key!.Name.Length + (one.Context?.Token.Length ?? 0))),

        // Calls between the facades of nodes. A caller waits for the response where the order matters.
        Of<PeerPublishRequest>(since: 7, ActorRole.PeerCalls).AnsweredBy<PeerPublishResponse>().SizedBy(call => call.Body.Length),
        Of<PeerPublishResponse>(since: 7, ActorRole.PeerCalls),
        Of<PeerEndpointRequest>(since: 7, ActorRole.PeerCalls).AnsweredBy<PeerEndpointResponse>(),
        Of<PeerEndpointResponse>(since: 7, ActorRole.PeerCalls),
        Of<PeerAvoidRequest>(since: 7, ActorRole.PeerCalls).AnsweredBy<PeerAvoidResponse>(),
        Of<PeerAvoidResponse>(since: 7, ActorRole.PeerCalls),
        Of<PeerOverviewRequest>(since: 7, ActorRole.PeerCalls).AnsweredBy<PeerOverviewResponse>(),
        Of<PeerOverviewResponse>(since: 7, ActorRole.PeerCalls).SizedBy(done => done.Json.Length),
        Of<PeerCommandRequest>(since: 7, ActorRole.PeerCalls).AnsweredBy<PeerCommandResponse>().SizedBy(call => call.Command.Length),
        Of<PeerCommandResponse>(since: 7, ActorRole.PeerCalls).SizedBy(done => done.Reply.Length),

        // Peer protocol 6 carries all calls between facades as bytes.
        Of<RelayRequest>(since: 4, ActorRole.Relay).AnsweredBy<RelayResponse>().SizedBy(call => call.Payload.Length),
        Of<RelayResponse>(since: 4, ActorRole.Relay).SizedBy(done => done.Payload.Length),
    ];

    private static MessageRegistration<TMessage> Of<TMessage>(int since, params ActorRole[] takenBy)
        where TMessage : Message => new(since, takenBy);
}
