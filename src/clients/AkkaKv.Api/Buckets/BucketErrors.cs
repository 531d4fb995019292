using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Buckets;

/// <summary>The failures that a typed bucket finds by itself.</summary>
internal static class BucketErrors
{
    public static KvError NotSent { get; } =
        new(KvErrorCode.NotReady, "The write was not sent, because an earlier one has failed. Send it again.", Retryable: true);

    public static string TextOf(EntryKey key) => StrictText.TryDecode(key.Name.Span, out string? text)
        ? text
        : throw new AkkaKvFormatException(new KvError(
            KvErrorCode.InvalidKey, $"The key {key} is not UTF-8. Use {nameof(KeyLists.AllKeysAsync)} of the client for binary keys."));

    public static AkkaKvConflictException Unresolved(EntryKey key, int siblings) => new(new KvError(
        KvErrorCode.TooManySiblings,
        $"The key {key} has {siblings} concurrent values, and its bucket has no resolver. Set BucketOptions.Resolver to "
        + "ConflictResolver.Merge or ConflictResolver.LastWriteWins, or read the Siblings of GetEntryAsync."));

    public static AkkaKvFormatException Unreadable(EntryKey key, Type type, Exception reason) => new(
        new KvError(
            KvErrorCode.UpdateFailed,
            $"The value of {key} cannot be read as {type.Name}; the inner exception says why. Read it with its writer's type and "
            + "serializer, or replace it with PutAsync."),
        reason);

    public static InvalidOperationException NoVersions(string bucket) =>
        new($"Only the keys of a strong bucket have versions, and its name begins with \"{StrongNames.Prefix}\"; found {bucket}.");

    public static AkkaKvConflictException Contended(EntryKey key, int attempts, KvError last) => new(last with
    {
        Detail = $"Nothing was written to {key} in {attempts} attempts. Use fewer writers for this key, or raise "
            + $"BucketOptions.AttemptsMax. The last error: {last.Detail}",
    });

    public static AkkaKvBatchException Partial(IReadOnlyDictionary<string, KvError> errors, int keys)
    {
        (string key, KvError first) = errors.First();
        bool isUntouched = errors.Count == keys && errors.Values.All(static error => error.Outcome == KvOutcome.NotAttempted);
        var summary = first with
        {
            Detail = $"{errors.Count} of {keys} writes have failed; see Errors. The first is '{VisibleText.Of(key)}': {first.Detail}",
            Outcome = isUntouched ? KvOutcome.NotAttempted : KvOutcome.Indeterminate,
        };
        return new AkkaKvBatchException(summary, errors);
    }
}
