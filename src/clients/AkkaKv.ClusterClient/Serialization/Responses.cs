using System.Runtime.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.ClusterClient.Messages;
using static AkkaKv.ClusterClient.Serialization.Parts;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>Reads the responses from their protobuf bodies.</summary>
internal static class Responses
{
    public static KvGetResponse Read(V1.GetResponse get) => new(
        [.. get.Siblings.Select(SiblingOf)], ContextOf(get.HasContext, get.Context), FromProto(get.Quorum), FromProto(get.Error))
    {
        Key = OptionalKey(get.Key),
        Part = get.HasPart ? PartCodec.DecodePart(get.Part.ToByteArray()) ?? throw MalformedPart() : null,
    };

    public static KvWriteResponse Read(V1.WriteResponse write) => new(
        write.HasTag ? write.Tag : null,
        ContextOf(write.HasContext, write.Context),
        write.Siblings,
        FromProto(write.Quorum),
        FromProto(write.Error))
    {
        Key = OptionalKey(write.Key),
        Results = write.Results.IsEmpty ? default : write.Results.Memory,
    };

    public static KvIdsResponse Read(V1.IdsResponse ids) => new([.. ids.Ids], ids.HasWarning ? ids.Warning : null, FromProto(ids.Error));

    public static KvExecuteResponse Read(V1.ExecuteResponse done)
    {
        StrongResult? result = done.Error is null ? new(done.Succeeded, [.. done.Steps.Select(ResultOf)]) : null;
        return new(result, FromProto(done.Error)) { Key = OptionalKey(done.Key) };
    }

    public static KvKeysResponse Read(V1.ListResponse page) => page.Error is null
        ? new(new KeyList([.. page.Keys.Select(FromProto)], page.HasNextCursor ? page.NextCursor : null)
        {
            NextFrom = page.NextFrom.Memory,
        })
        : new(Page: null, FromProto(page.Error));

    public static KvEventsResponse Read(V1.PollResponse page) => page.Error is null
        ? new(new KeyEventPage([.. page.Events.Select(EventOf)], page.Cursor, [.. page.MissingNodes]) { IsBehind = page.IsBehind })
        : new(Page: null, FromProto(page.Error));

    public static KvChanged Read(V1.KeyEvent change) => new(EventOf(change));

    public static KvUnsubscribed Read(V1.Unsubscribed ended) => new(Requests.QueryOf(ended.Query ?? new()), FromProto(ended.Error));

    public static KvDecodeResponse Read(V1.DecodeResponse id) => id.Error is null
        ? new(new SnowflakeInfo(id.Id, TimeOf(id.TimeMillis), id.Datacenter, id.Machine, id.Sequence))
        : new(null, FromProto(id.Error));

    public static KvWorkerResponse Read(V1.WorkerResponse done) =>
        new(done.Lease is { } lease ? LeaseOf(lease) : null, done.Released, FromProto(done.Error));

    public static KvConfigurationResponse Read(V1.ConfigurationResponse found) => new(found.Cluster, found.Configuration.Memory);

    public static KvMemberResponse Read(V1.MemberResponse member) => new(
        new ClusterMember(member.Name, member.Endpoint, member.Http, member.Weight, member.Zone, member.StoreId)
        {
            Datacenter = member.Datacenter.Length > 0 ? member.Datacenter : null,
        });

    public static KvFailure Read(V1.Failure failure) => new(
        FromProto(failure.Error) ?? throw new SerializationException("A failure must contain an error; found none."),
        failure.Manifest,
        int.CreateSaturating(failure.Version));

    private static Sibling SiblingOf(V1.Sibling sibling) => new(
        sibling.Tag,
        sibling.Value.Memory,
        sibling.HasContentType ? sibling.ContentType : null,
        sibling.HasWrittenAtMillis ? TimeOf(sibling.WrittenAtMillis) : null,
        sibling.HasExpiresAtMillis ? TimeOf(sibling.ExpiresAtMillis) : null)
    {
        OmittedBytes = sibling.OmittedBytes,
    };

    private static StepResult ResultOf(V1.StepResult step) => new(step.Version)
    {
        Value = step.Value.Memory,
        ContentType = step.HasContentType ? step.ContentType : null,
        WrittenAt = step.HasWrittenAtMillis ? TimeOf(step.WrittenAtMillis) : null,
        ExpiresAt = step.HasExpiresAtMillis ? TimeOf(step.ExpiresAtMillis) : null,
        Holder = step.HasHolder ? step.Holder : null,
        Waiters = step.Waiters,
        Keys = [.. step.Keys.Select(static key => key.Memory)],
    };

    // An event of a newer release makes the watcher read its keys again.
    private static KeyEvent EventOf(V1.KeyEvent change) =>
        new((KeyEventKind)change.Kind is var kind && Enum.IsDefined(kind) ? kind : KeyEventKind.Lost)
        {
            Key = OptionalKey(change.Key),
            Tag = change.HasTag ? change.Tag : null,
            Context = ContextOf(change.HasContext, change.Context),
            IsIndeterminate = change.Indeterminate,
            Cursor = change.HasCursor ? change.Cursor : null,
            MissingNodes = [.. change.MissingNodes],
            IsBehind = change.IsBehind,
            Siblings = change.WithValues ? [.. change.Siblings.Select(SiblingOf)] : null,
            Listing = change.Listing is { } listing ? ListingOf(listing) : null,
        };

    private static TagListing ListingOf(V1.TagListing listing) =>
        new(listing.Bucket, listing.TagHash, [.. listing.Keys.Select(static name => name.Memory)])
        {
            Tag = listing.Tag.Memory,
            After = listing.After.Memory,
            Through = listing.Through.Memory,
        };

    private static ClientLease LeaseOf(V1.WorkerLease lease) => new(
        lease.Worker,
        lease.FromMillis,
        lease.UntilMillis,
        lease.RenewAfterMillis,
        new(lease.EpochMillis, lease.TimeBits, lease.DatacenterBits, lease.MachineBits, lease.SequenceBits, lease.SequenceStart));
}
