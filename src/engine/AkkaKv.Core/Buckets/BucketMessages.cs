using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Buckets;

/// <summary>Changes buckets in the whole cluster; from a facade of this node. Answered by <see cref="BucketEditResponse"/>.</summary>
/// <param name="Clients">The lowest N, R and W that the clients of these buckets name. Without a W, they may name any.</param>
public sealed record BucketEditRequest(BucketEdit Edit, RequestOptions Clients, Address ReplyTo) : Message;

public enum BucketEditOutcome : byte
{
    Done = 0,

    /// <summary>Nothing was changed.</summary>
    Refused = 1,

    /// <summary>The change may take effect, within seconds while the members have a majority.</summary>
    Unknown = 2,
}

/// <param name="Unconfirmed">The members that learn of the change only when they are back.</param>
public sealed record BucketEditResponse(BucketEditOutcome Outcome, Reason Problem, IReadOnlyList<string> Unconfirmed) : Message;
