using System.Runtime.Serialization;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using Google.Protobuf;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>Writes and reads the messages about leases of worker numbers.</summary>
internal static class WorkerParts
{
    private const int HolderBytes = 16;

    public static void Write(KvLeaseWorker lease, V1.Envelope envelope) => envelope.LeaseRequest = ToProto(lease.Holder, lease.NowMillis);

    public static KvLeaseWorker ReadLease(V1.Envelope envelope) => new(HolderOf(envelope.LeaseRequest), envelope.LeaseRequest.Millis);

    public static void Write(KvReleaseWorker release, V1.Envelope envelope) =>
        envelope.ReleaseRequest = ToProto(release.Holder, release.LastMillis);

    public static KvReleaseWorker ReadRelease(V1.Envelope envelope) =>
        new(HolderOf(envelope.ReleaseRequest), envelope.ReleaseRequest.Millis);

    public static void Write(KvWorkerResponse response, V1.Envelope envelope) => envelope.WorkerResponse = new V1.WorkerResponse
    {
        Lease = response.Lease is { } lease ? ToProto(lease) : null,
        Released = response.Released,
        Error = Parts.ToProto(response.Error),
    };

    public static KvWorkerResponse ReadResponse(V1.Envelope envelope) => new(
        envelope.WorkerResponse.Lease is { } lease ? FromProto(lease) : null,
        envelope.WorkerResponse.Released,
        Parts.FromProto(envelope.WorkerResponse.Error));

    private static V1.WorkerRequest ToProto(Guid holder, long millis) =>
        new() { Holder = ByteString.CopyFrom(holder.ToByteArray(bigEndian: true)), Millis = millis };

    private static Guid HolderOf(V1.WorkerRequest request) => request.Holder.Length == HolderBytes
        ? new Guid(request.Holder.Span, bigEndian: true)
        : throw new SerializationException($"A holder must have {HolderBytes} bytes; found {request.Holder.Length}.");

    private static V1.WorkerLease ToProto(ClientLease lease) => new()
    {
        Worker = lease.Worker,
        FromMillis = lease.FromMillis,
        UntilMillis = lease.UntilMillis,
        RenewAfterMillis = lease.RenewAfterMillis,
        EpochMillis = lease.Layout.EpochMillis,
        TimeBits = lease.Layout.TimeBits,
        DatacenterBits = lease.Layout.DatacenterBits,
        MachineBits = lease.Layout.MachineBits,
        SequenceBits = lease.Layout.SequenceBits,
        SequenceStart = lease.Layout.SequenceStart,
    };

    private static ClientLease FromProto(V1.WorkerLease lease) => new(
        lease.Worker,
        lease.FromMillis,
        lease.UntilMillis,
        lease.RenewAfterMillis,
        new(lease.EpochMillis, lease.TimeBits, lease.DatacenterBits, lease.MachineBits, lease.SequenceBits, lease.SequenceStart));
}
