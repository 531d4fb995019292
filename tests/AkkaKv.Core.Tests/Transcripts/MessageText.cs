using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Transcripts;

/// <summary>Renders a message as text for readers who do not know the code.</summary>
internal static class MessageText
{
    /// <returns>Null for a message that stories leave out.</returns>
    public static string? Of(Message message, Address to) => message switch
    {
        RingNewer newer => $"who knows a ring after {newer.OlderEpoch}? {newer.SeenAt} does",
        RingChanged changed when to.Role == ActorRole.Request => $"here is ring {changed.Ring.Epoch}",
        RingAdoptedByAll all => $"all of this node have adopted ring {all.Epoch}",
        TopologyCatchUp catchUp => $"ask {catchUp.From} how the members have changed",
        WriteHandBack back => back.IsElsewhere ? "nothing was done: find another owner" : "nothing was done: plan it again",
        ReplicaReadResponse { Outcome: ReplicaOutcome.OlderRing } => "I cannot: you have an older ring than mine",
        ReplicaPutResponse { Outcome: ReplicaOutcome.OlderRing } => "not done: you have an older ring than mine",
        ReplicaMergeResponse { Outcome: ReplicaOutcome.OlderRing } => "not done: you have an older ring than mine",
        GatewayGetRequest get => $"read {get.Key}",
        GatewayPutRequest put => $"write {put.Key} = {Text(put.Put.Value)}{(put.Put.Context is null ? ", having seen nothing" : ", with the context of a read")}",
        GatewayDeleteRequest delete => $"delete {delete.Key}{(delete.Context is null ? "" : ", with the context of a read")}",
        GatewayForwardedPutRequest put => $"you own {put.Key}: write {Text(put.Content.Payload)}",
        GatewayOfferRequest => "would you make a write?",
        GatewayOfferResponse => "I would",
        RequestEnded => null,
        ReplicaReadRequest { TakesVersion: true } => "which version do you hold?",
        ReplicaReadResponse { IsFromIndex: true } done => $"my index has version {done.Digest >> 48:x4}",
        ReplicaReadRequest => "what do you hold?",
        ReplicaReadResponse done => done.Outcome == ReplicaOutcome.Done ? $"I hold {Set(done.Object)}" : $"I cannot: {done.Outcome}",
        ReplicaPutRequest put => $"make this write: {Content(put.Content)}",
        ReplicaPutResponse done => done.Outcome == ReplicaOutcome.Done ? $"durable here as {Dot(done.Dot)}; now {Set(done.Object)}" : $"not done: {done.Outcome}",
        ReplicaMergeRequest merge => $"merge {Set(merge.Object)}",
        ReplicaMergeResponse done => done.Outcome == ReplicaOutcome.Done ? "durable here" : $"not done: {done.Outcome}",
        DeadKeysRequest check => $"dead here: {string.Join(", ", check.Keys.Select(key => key.Key))}; there, too?",
        ReapCheckResponse done => string.Join(", ", done.Verdicts.Select(Verdict)),
        DeadKeysAgreed agreed => $"all have agreed: forget {string.Join(", ", agreed.Keys.Select(key => key.Key))}",
        ReplicaForgetRequest => "forget it, if it is still the same",
        ReplicaForgetResponse done => done.IsForgotten ? "forgotten" : "not forgotten: it is not the same",
        StoreReadRequest => null,
        StoreReadResponse => null,
        HintStoreRequest hint => $"keep {Set(hint.Object)} for {hint.Target}",
        HintReadRequest => "what do you keep of it, for any node?",
        HintsStatusResponse told => $"here waits {(told.Backlogs.Count == 0 ? "nothing" : string.Join(", ", told.Backlogs.Select(backlog => $"for {backlog.Target}: {backlog.Keys}")))}",
        StoreWriteRequest { Space: StoreSpace.Hints } write => $"store {Hint(write.Object)}",
        StoreWriteRequest write => $"store {Set(write.Object)}",
        StoreRemoveRequest => "forget it",
        StoreWriteResponse done => done.Outcome == StoreOutcome.Done ? "synced" : $"not stored: {done.Outcome}",
        PutResponse done => done.Result.TryGetValue(out WriteReceipt? receipt, out KvError? error)
            ? $"done, {receipt.Quorum!.Got} of {receipt.Quorum.N} have it{Values(receipt.Siblings)}"
            : Failure(error),
        GetResponse done => done.Result.TryGetValue(out EntrySnapshot? entry, out KvError? unread) ? Found(entry) : Failure(unread),
        PeerConnected here => $"there is a connection to {here.Peer}",
        PeerDisconnected gone => $"the connection to {gone.Peer} is gone",
        MembershipStatusResponse told => GossipText.Of(told),
        ReachabilityChanged or PeerClocksChanged => null,
        FactWriteRequest write => AgreementText.Of(write),
        AgreementPrepare or AgreementPromised or AgreementAccept or AgreementAccepted or AgreementDecided or AgreementUndecided => AgreementText.Of(message),
        RepairStartRequest => "compare all that you own with the others",
        TreeNodesRequest ask => ask.Level == 0 ? "what is the root of your tree?" : $"what are the nodes of level {ask.Level} under {string.Join(", ", ask.Groups)}?",
        TreeNodesResponse { State: TreeState.Rebuilding } => "I rebuild my tree; ask later",
        TreeNodesResponse told => told.Hashes.Count == 1 ? $"the root {told.Hashes[0]:x16}" : $"{told.Hashes.Count} nodes, {told.Hashes.Count(hash => hash != 0)} of them not empty",
        TreeKeysRequest ask => $"which keys do you hold in leaf {string.Join(", ", ask.Of)}, and which versions of them?",
        TreeKeysResponse told => told.Keys.Count == 0 ? "none" : string.Join(", ", told.Keys.Select(key => $"{key.Key} in version {key.Version:x16}")),
        TreeKeysEnd => "I am done with your keys",
        _ => null,
    };

    private static string Found(EntrySnapshot entry)
    {
        string context = entry.Context is null ? "never written" : "deleted";
        return entry.Found ? string.Join(" and ", entry.Siblings.Select(Sibling)) : $"nothing ({context})";
    }

    private static string Sibling(Sibling sibling) => Text(sibling.Value);

    private static string Failure(KvError error) =>
        $"failed: {error.Slug}, {(error.Outcome == KvOutcome.Indeterminate ? "the write may still appear" : "nothing was changed")}"
        + (error.Needed is null ? "" : $"; {error.Needed} were needed, {error.Got} there")
        + (error.Nodes is null ? "" : $"; missing {string.Join(", ", error.Nodes)}");

    private static string Verdict(ReapVerdict verdict) => verdict switch
    {
        ReapVerdict.Agreed => "dead, and nothing else of it is here",
        ReapVerdict.Differs => "I hold something else",
        ReapVerdict.Hinted => "I keep something of it for another",
        ReapVerdict.StillAlive => "not for long enough",
        _ => "I cannot tell",
    };

    private static string Values(int siblings) => siblings > 1 ? $"; {siblings} concurrent values" : "";

    private static string Content(ValueContent content) => content.IsTombstone ? "a delete" : Text(content.Payload);

    private static string Set(ReadOnlyMemory<byte> encoded)
    {
        SiblingSetCodec.TryDecode(encoded, out SiblingSet set).ShouldBeTrue();
        return set.Seen.IsEmpty ? "nothing" : string.Join(" | ", set.Values.ToArray().Select(value => $"{Content(value.Content)} ({Dot(value.Dot)})"));
    }

    private static string Hint(ReadOnlyMemory<byte> encoded)
    {
        HintCodec.TryDecode(encoded, out HintRecord record).ShouldBeTrue();
        return $"for {string.Join(" and ", record.Targets.ToArray().Select(target => target.Node))}: {Set(record.Object)}";
    }

    // In these worlds the store of node-K has the writer id K.
    private static string Dot(Dot dot) => $"write {dot.Counter} of node-{dot.Writer}";

    private static string Text(ReadOnlyMemory<byte> bytes) => $"\"{Encoding.UTF8.GetString(bytes.Span)}\"";
}
