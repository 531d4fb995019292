using AkkaKv.Core.Agreement;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Watching;

namespace AkkaKv.Wire.Tests.Codec;

internal static class NodeLocal
{
    /// <summary>Messages that never leave their node, each for a reason that its docstring gives.</summary>
    public static readonly HashSet<Type> Messages =
    [
        typeof(StoreReadRequest), typeof(StoreReadResponse), typeof(StoreWriteRequest), typeof(StoreWriteResponse), typeof(StoreReserveDotsRequest), typeof(StoreReserveDotsResponse),
        typeof(PeersAdmitted), typeof(CeilingChanged),
        typeof(NextProgramsRequest), typeof(NextProgramsResponse), typeof(ProgramEnded),
        typeof(TransactionRequest), typeof(TransactionResponse), typeof(TransactionAborted), typeof(DraftCall), typeof(IntentDue), typeof(SettleRequest), typeof(SettleResponse),
        typeof(StoreRemoveRequest), typeof(StoreSyncEnded), typeof(StoreScanRequest), typeof(StoreScanResponse), typeof(StoreLogRequest), typeof(StoreLogResponse),
        typeof(HintsStatusRequest), typeof(HintsStatusResponse), typeof(ReapStatusRequest), typeof(ReapStatusResponse), typeof(ReplicaForgetRequest), typeof(ReplicaForgetResponse),
        typeof(RequestEnded), typeof(DiskWasFull), typeof(WriteHandBack), typeof(RingNewer), typeof(RingConfirmed), typeof(RingAdoptedByAll),
        typeof(ReplicaPutRequest), typeof(ReplicaPutResponse),
        typeof(GatewayBatchRequest),
        typeof(GatewayGetRequest), typeof(GetResponse), typeof(CoordinatorTimeout), typeof(GatewayPutRequest), typeof(GatewayDeleteRequest),
        typeof(GatewayDrainRequest), typeof(GatewayDrainResponse),
        typeof(GatewayMembersRequest), typeof(GatewayMembersResponse), typeof(GatewayRingRequest), typeof(GatewayRingResponse),
        typeof(GatewayPlacementRequest), typeof(GatewayPlacementResponse), typeof(GatewayReportRequest), typeof(GatewayReportResponse),
        typeof(PeerConnected), typeof(PeerDisconnected), typeof(ReachabilityChanged), typeof(SubscribeReachability),
        typeof(EventPullFailed), typeof(EventsWanted), typeof(KeyExpired), typeof(KeyWritten), typeof(EventsDropped), typeof(WatchRequest), typeof(WatchResponse), typeof(WatchWaitEnded),
        typeof(PeerClocksChanged), typeof(SubscribePeerClocks),
        typeof(MembershipStatusRequest), typeof(MembershipStatusResponse),
        typeof(FactReadRequest), typeof(FactReadResponse), typeof(FactWriteRequest), typeof(FactWriteResponse), typeof(FactListRequest), typeof(FactListResponse), typeof(DecisionRulesChanged), typeof(AgreementDecided), typeof(AgreementUndecided),
        typeof(WorkerGrantRequest), typeof(WorkerGrantResponse), typeof(WorkerLeaseRequest), typeof(WorkerLeaseResponse),
        typeof(ReserveWorkersRequest), typeof(ConfigurationRequest), typeof(ConfigurationResponse),
        typeof(MembersChanged), typeof(EpochEntered), typeof(EpochWorkRequest), typeof(EpochWorkResponse), typeof(TopologyCatchUp), typeof(PeersWanted),
        typeof(TopologyViewRequest), typeof(TopologyViewResponse), typeof(TopologyStageRequest), typeof(TopologyPlanRequest), typeof(TopologyPlanResponse), typeof(TopologyCommitRequest),
        typeof(RefoundRequest), typeof(FounderCaughtUp),
        typeof(TopologyAbortRequest), typeof(TopologyChangeResponse), typeof(RingConfirmed), typeof(RingAdoptedByAll),
        typeof(DirectoryChecked), typeof(CompletenessChanged), typeof(RefillStatusRequest), typeof(RefillStatusResponse),
        typeof(RingSubscribe), typeof(RingTopologyAdopted), typeof(RingChanged),
        typeof(CompareStartRequest), typeof(CompareResponse), typeof(ReplicaClearBeginRequest), typeof(ReplicaClearBeginResponse), typeof(ReplicaClearEnd), typeof(ReapingAllowed),
        typeof(ClearStepRequest), typeof(ClearStepResponse), typeof(TreeDiscard), typeof(ReplicaHealResponse),
        typeof(ForegroundLatency), typeof(RepairStartRequest), typeof(RepairStatusRequest), typeof(RepairStatusResponse), typeof(AntiEntropyStatusRequest), typeof(AntiEntropyStatusResponse),
        typeof(ExchangeDelayed), typeof(StoreRecordDamaged), typeof(GatewayScanRequest), typeof(ScanResponse),
        typeof(GatewayStrongRequest), typeof(RaiseFloorsRequest), typeof(FloorsRaised),
        typeof(BucketEditRequest), typeof(BucketEditResponse),
        typeof(StoreKeyDescribed), typeof(ListingResponse),
        typeof(StoreDueRequest), typeof(StoreDueResponse), typeof(StoreRecordExamined), typeof(StoreEvictionDue), typeof(SpaceChanged),
        typeof(ReplicaExpireRequest), typeof(ReplicaExpireResponse), typeof(ExpiriesWanted),
        typeof(OrderedRun), typeof(GatewayRunRequest), typeof(GatewayRunResponse),
        typeof(OrderedCall), typeof(GatewayOperationRequest), typeof(GatewayOperationResponse), typeof(RecoveryStatusRequest), typeof(RecoveryStatusResponse),
    ];
}
