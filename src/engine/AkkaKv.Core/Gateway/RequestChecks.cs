using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Structures;

namespace AkkaKv.Core.Gateway;

/// <summary>Checks the limits of a request (the design's section "Bounds") before anything is sent.</summary>
public static class RequestChecks
{
    /// <summary>The error in a key's bucket or name, or null.</summary>
    public static KvError? CheckKey(EntryKey key, KvLimits limits) =>
        CheckBucket(key.Bucket) ?? (key.CanExist && key.Name.Length <= limits.KeyBytesMax
            ? null
            : RequestErrors.KeyLength(key.Name.Length, limits.KeyBytesMax));

    /// <summary>A key that was stored before its limit was lowered can still be read and deleted.</summary>
    internal static KvError? CheckKey(EntryKey key, KvLimits limits, bool stores) =>
        !stores && key.CanExist ? CheckBucket(key.Bucket) : CheckKey(key, limits);

    /// <summary>The error in a write's value and metadata, or null.</summary>
    public static KvError? CheckPut(PutRequest put, KvLimits limits, DateTimeOffset now)
    {
        if (put.Value.Length > CopyLimits.BytesMaxOf(limits, put.ContentType, put.WrittenAt))
            return RequestErrors.ValueTooLarge(put.Value.Length, limits.ValueBytesMax);
        if (put.ContentType is { } contentType && !IsVisibleAscii(contentType))
            return RequestErrors.ContentType(contentType.Length, PutRequest.ContentTypeCharsMax);
        if (put.ContentType is { } spelled && ContentTypes.IsMisspelled(spelled))
            return UpdateErrors.Spelling(spelled);
        return put.ExpiresAt is { } expiresAt && expiresAt <= now ? RequestErrors.Expired(expiresAt, now) : null;
    }

    /// <summary>The error in a bucket's name, or null.</summary>
    public static KvError? CheckBucket(string bucket)
    {
        if (bucket.Length is 0 or > EntryKey.BucketCharsMax)
            return RequestErrors.BucketLength(bucket.Length);
        ReadOnlySpan<char> name = bucket.AsSpan(StrongNames.IsStrong(bucket) ? StrongNames.Prefix.Length : 0);
        foreach (char c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
                return RequestErrors.BucketCharacter(c);
        }

        return name.IsEmpty ? StrongErrors.NotStrong(bucket) : name[0] == '.' ? RequestErrors.BucketStart() : null;
    }

    private static bool IsVisibleAscii(string text) =>
        text.Length is > 0 and <= PutRequest.ContentTypeCharsMax && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');
}
