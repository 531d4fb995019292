using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>Refuses what no message can hold. Everything else is checked by the gateway, which knows the cluster's limits.</summary>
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
        : request.Steps.Select(step => Of(request.KeyOf(step), null, limits)).FirstOrDefault(error => error is not null);
}
