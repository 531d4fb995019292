namespace AkkaKv.Api.Backups;

/// <summary>Errors of the uploads by which a restore replaces a large value.</summary>
internal static class UploadErrors
{
    /// <summary>It is retryable, so the other owners are asked.</summary>
    public static KvError Unknown() => new(
        KvErrorCode.UpdateFailed,
        "No reachable owner has the earlier pieces of the value. An owner may have restarted. Write the value again.",
        Retryable: true);

    public static KvError Ended() => new(
        KvErrorCode.UpdateFailed, "The earlier pieces of the value have expired, or another restore writes the key. Write it again.");

    /// <summary>No other error of an upload has this code and is retryable.</summary>
    public static bool IsUnknown(KvError error) => error is { Code: KvErrorCode.UpdateFailed, Retryable: true };

    public static KvError TooManySiblings(int max, long bytesMax) => new(
        KvErrorCode.TooManySiblings,
        $"A restored key may have at most {max} values with {bytesMax} bytes together. Raise Limits:SiblingsMax or Limits:ValueBytesMax.");
}
