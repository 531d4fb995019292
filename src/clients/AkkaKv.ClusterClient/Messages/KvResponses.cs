using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>The response to <see cref="KvGet"/>.</summary>
/// <param name="Siblings">The live values: none (not found, or deleted), one, or several concurrent ones, ordered by tag.</param>
/// <param name="Context">What was read, for the next write of this key; null when the key was never written.</param>
/// <param name="Quorum">The quorum of the read; null when there is an error.</param>
/// <param name="Error">Why the read failed; null when it succeeded.</param>
public sealed record KvGetResponse(
    IReadOnlyList<Sibling> Siblings, CausalContext? Context, QuorumReport? Quorum, KvError? Error = null) : IKvCorrelated
{
    /// <summary>The result of <see cref="RequestOptions.Part"/>; null for other reads.</summary>
    public ValuePart? Part { get; init; }

    /// <summary>A failed read.</summary>
    public static KvGetResponse Failed(KvError error) => new([], null, null, error);

    /// <summary>This response, or an error when its values exceed <see cref="KvGet.ValueBytesMax"/> of the request.</summary>
    public KvGetResponse LimitedTo(int? valueBytesMax)
    {
        long bytes = Siblings.Sum(sibling => (long)sibling.Value.Length) + (Part is null ? 0 : PartCodec.Encode(Part).Length);
        return bytes <= (valueBytesMax ?? int.MaxValue) ? this : TooLarge(bytes, valueBytesMax!.Value);
    }

    /// <summary>The error for a key whose values exceed <see cref="KvGet.ValueBytesMax"/>.</summary>
    /// <param name="found">The bytes of the values.</param>
    /// <param name="valueBytesMax">The most that the client can receive.</param>
    public static KvGetResponse TooLarge(long found, int valueBytesMax) => Failed(new KvError(
        KvErrorCode.ValueTooLarge,
        $"The values of this key have {found} bytes, and the client can receive {valueBytesMax}. "
        + "Raise akka.remote.dot-netty.tcp.maximum-frame-size of the client's actor system, or read the key over HTTP."));

    /// <summary>The key of the request. Every response of a node has it.</summary>
    public EntryKey? Key { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvPut"/> and <see cref="KvDelete"/>.</summary>
/// <param name="Tag">The tag of the written value; null when the write failed.</param>
/// <param name="Context">
/// For the sender's next write. Null when the write failed, and when it left concurrent values beside its own: the key
/// must be read first, or the next write would replace values that its sender has not read.
/// </param>
/// <param name="Siblings">
/// The number of concurrent values after the write: at least 1 after a put; after a delete those that it did not cover.
/// </param>
/// <param name="Quorum">The quorum of the write; null when there is an error.</param>
/// <param name="Error">Why the write failed; null when it succeeded.</param>
public sealed record KvWriteResponse(
    string? Tag, CausalContext? Context, int Siblings, QuorumReport? Quorum, KvError? Error = null) : IKvCorrelated
{
    /// <summary>As in <see cref="WriteReceipt"/>.</summary>
    public ReadOnlyMemory<byte> Results { get; init; }

    /// <summary>The result of a write as a message.</summary>
    public static KvWriteResponse Of(KvResult<WriteReceipt> result) => result.TryGetValue(out WriteReceipt? receipt, out KvError? error)
        ? new(receipt.Tag, receipt.Context, receipt.Siblings, receipt.Quorum) { Results = receipt.Results }
        : Failed(error);

    /// <summary>A failed write.</summary>
    public static KvWriteResponse Failed(KvError error) => new(null, null, 0, null, error);

    /// <summary>The key of the request. Every response of a node has it.</summary>
    public EntryKey? Key { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvNextIds"/>.</summary>
/// <param name="Ids">In increasing order, where the scheme has one; empty when there is an error.</param>
/// <param name="Warning">A warning for the operator, such as the end of the time bits within five years; null for none.</param>
/// <param name="Error">Why there are no ids; null when there are.</param>
public sealed record KvIdsResponse(IReadOnlyList<string> Ids, string? Warning = null, KvError? Error = null) : IKvCorrelated
{
    /// <summary>A refusal.</summary>
    public static KvIdsResponse Failed(KvError error) => new([], null, error);

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvConfigurationRequest"/>.</summary>
/// <param name="Cluster">The name of AkkaKv's cluster.</param>
/// <param name="Configuration">In the form that members exchange; empty until the cluster is founded.</param>
internal sealed record KvConfigurationResponse(string Cluster, ReadOnlyMemory<byte> Configuration) : IKvMessage;

/// <summary>The response to <see cref="KvMemberRequest"/>.</summary>
/// <param name="Member">The answering node: its name, endpoints, weight, zone and store.</param>
internal sealed record KvMemberResponse(ClusterMember Member) : IKvMessage;

/// <summary>The response to a request that the receiver does not know: a newer one, or one in a newer version.</summary>
/// <param name="Error">The error; the request was not attempted.</param>
/// <param name="Manifest">The manifest of the request.</param>
/// <param name="Version">The newest version that the receiver reads.</param>
public sealed record KvFailure(KvError Error, string Manifest, int Version) : IKvMessage;
