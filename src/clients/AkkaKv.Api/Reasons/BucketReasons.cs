namespace AkkaKv.Api.Reasons;

/// <summary>Why the members do not agree on a change of buckets.</summary>
internal static class BucketReasons
{
    public static Reason Malformed() => new($"The buckets of the configuration are not in order, or have an invalid name or setting.");

    public static Reason WrongStep() => new($"Buckets change in a decision of their own, and their generations only rise.");

    public static Reason TooMany(long max) => new($"At most {max} buckets may have agreed settings. Remove those of another bucket.");

    public static Reason TooManyEmptied(long max) => new($"At most {max} different buckets can be emptied in one step.");

    public static Reason Silent(IReadOnlyList<string> nodes) => new($"Too many members do not respond: {nodes}. Nothing was changed.");

    public static Reason Unconfirmed(IReadOnlyList<string> nodes) =>
        new($"The members have agreed, but {nodes} did not confirm it and may still take writes that the emptying removes. Repeat it.");
}
