using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>
/// Refuses what cannot be sent or would be too large for a connection. Everything else is checked by the gateway, which
/// knows the cluster's limits.
/// </summary>
internal static class RequestCheck
{
    public static KvError? Of(EntryKey key, CausalContext? context, KvLimits limits)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (key.Bucket.Length > EntryKey.BucketCharsMax)
        {
            return new KvError(
                KvErrorCode.InvalidBucket,
                $"A bucket's name must have 1 to {EntryKey.BucketCharsMax} characters; found {key.Bucket.Length}.");
        }

        if (key.Name.Length > limits.KeyBytesMax)
            return RequestErrors.KeyLength(key.Name.Length, limits.KeyBytesMax);
        return context is null || context.Token.Length <= CausalContext.TokenBytesMax ? null : new KvError(
            KvErrorCode.InvalidContext,
            $"A context must have at most {CausalContext.TokenBytesMax} bytes; found {context.Token.Length}. "
            + "Read the key again and use the context of that reply.");
    }

    public static KvError? Of(StrongRequest request, KvLimits limits) => request.Steps.Count > StrongRequest.StepsMax
        ? StrongErrors.StepCount(request.Steps.Count)
        : request.Steps.Select(step => Of(request.KeyOf(step), null, limits)).FirstOrDefault(error => error is not null)
            ?? OfBytes((request.Id?.Length ?? 0) + request.Steps.Sum(BytesOf) + KvExecute.OverheadOf(request.Steps.Count), limits);

    private static long BytesOf(StrongStep step) =>
        (long)step.Key.Length + step.Value.Length + (step.ContentType?.Length ?? 0) + (step.Owner?.Length ?? 0)
        + (step.Bucket?.Length ?? 0);

    /// <summary>The bytes that a long name takes from the value, because a frame has room only for a short one beside it.</summary>
    public static int ExcessOf(EntryKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Math.Max(0, key.Name.Length - EntryKey.ShortNameBytesMax);
    }

    public static KvError? OfBytes(long bytes, KvLimits limits) => bytes <= limits.ValueBytesMax ? null : new KvError(
        KvErrorCode.ValueTooLarge,
        $"A value must have at most {limits.ValueBytesMax} bytes to be sent by this actor system; found {bytes}. "
        + "Raise akka.remote.dot-netty.tcp.maximum-frame-size, or write the value over HTTP.");
}
