using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Structures;

/// <summary>Errors of updates and of structured values. Operations are counted from 0, as in a JSON Pointer.</summary>
internal static class UpdateErrors
{
    private const string Unchanged = "Nothing was changed.";
    private const int ShownCharsMax = 100;

    private static readonly string[] Names =
    [
        "add", "remove", "replace", "move", "copy", "test", "set", "unset", "merge", "increment", "reset", "include", "exclude", "enable",
        "disable", "push", "pop", "splice", "expire", "assign",
    ];

    public static KvError NeedsPrimary { get; } = Failed(
        $"The number is a string of Redis, and only the key's leader can turn it into a counter. {Unchanged} Try again when a majority "
            + "of its owners is reachable.");

    public static KvError RedisType(int index, string path) => Failed(
        $"Operation {index} at \"{Shown(path)}\" does not fit the type of this value of Redis, and its clients could no longer read it. "
            + $"{Unchanged} Use an operation of its type, or replace it with \"set\".");

    public static KvError Stream(int index, string path) =>
        Failed($"Operation {index}: \"{Shown(path)}\" belongs to a stream. {Unchanged} Change it with the commands of Redis.");

    public static KvError Json(Exception malformed) =>
        Invalid($"The body must be JSON, and must not repeat names. {Shown(JsonErrorText.Of(malformed), 300)}");

    public static KvError TwoIds() => Invalid("The request and its update must not have different ids.");

    public static KvError NotUtf8() => Invalid("The body must be JSON in UTF-8; found other bytes.");

    public static KvError Body() => Invalid(
        $"An update must be an array of at most {Update.OperationsMax} operations, or an object with that array as \"operations\" and "
            + $"optionally an \"id\" of 1 to {Update.IdCharsMax} characters.");

    /// <summary>The error for a member with this JSON, or with null for a missing one.</summary>
    public static KvError Member(int index, string member, string? found)
    {
        string required = member switch
        {
            "op" => $"one of {string.Join(", ", Names)}",
            "path" or "from" =>
                $"a JSON Pointer of at most {Structures.Notation.DepthMax} names, such as \"/a/b\", or \"\" for the whole value",
            "values" => "an array; for a set, of strings",
            "by" => "a whole number of 64 bits",
            "length" => "the number of elements that the list had when it was read",
            "ranges" => "an array of [index, count to remove, values to insert…] within the length, ascending and not touching",
            "at" => "a time such as \"2030-01-01T00:00:00Z\"",
            "front" => "true or false",
            "ttl" => $"null or {DurationText.Required}",
            "value" when found is not null => "an object with the fields of a map",
            _ => "given",
        };
        return Invalid($"Operation {index}: \"{member}\" must be {required}; found {(found is null ? "nothing" : Shown(found))}.");
    }

    public static KvError UnknownMember(int index, string member, string[] known) =>
        Invalid($"Operation {index} may have only {string.Join(", ", ["op", "path", .. known])}; found \"{Shown(member)}\".");

    public static KvError Notation(string name) => Invalid(
        $"An object with \"{name}\" must be one of {{\"$counter\": 1}}, {{\"$set\": [\"a\"]}}, {{\"$flag\": true}}, "
            + """{"$conflict": [1, 2]} and {"$expires": "2030-01-01T00:00:00Z", "$value": 1}. """
            + $"For a field of this name, write \"${name}\".");

    public static KvError TooDeep() => Invalid($"A value may be inside at most {Structures.Notation.DepthMax} maps and lists.");

    public static KvError MovesIntoItself(int index, string path) =>
        Invalid($"Operation {index} moves a value into itself, to \"{Shown(path)}\".");

    public static KvError NoSuchPath(int index, string path) =>
        Failed($"Operation {index}: the key's structured value has no \"{Shown(path)}\". {Unchanged} Read the key to see its value.");

    public static KvError TestFailed(int index, string path) =>
        Failed($"Operation {index}: \"{Shown(path)}\" has another value than the test expects. {Unchanged} Read the key again.");

    public static KvError ListChanged(int index, string path) => Failed(
        $"Operation {index}: \"{Shown(path)}\" is no list of this length, or elements were removed or moved since the read. {Unchanged} "
            + "Read the key again.");

    public static KvError Overflow(int index, string path) =>
        Failed($"Operation {index}: the counter at \"{Shown(path)}\" would exceed 64 bits. {Unchanged} Reset it.");

    public static KvError NotWhole(int index, string path) => Failed(
        $"Operation {index}: \"{Shown(path)}\" has several numbers, or one that is no whole number of 64 bits. {Unchanged} Set it.");

    public static KvError PlainValue() => Failed(
        $"The key has a plain value, which the update would discard. {Unchanged} Write it as a structured value first: with the "
            + "operation \"set\" at the path \"\", or by a PUT with ?merge=json.");

    public static KvError BesidePlainValue() => Failed(
        $"The key has a plain value, which an update cannot change. {Unchanged} Use UpdateAsync of its typed bucket, or replace it by a "
            + "PUT with ?merge=json and the context of a read.");

    public static KvError Behind() => Failed(
        $"No reachable owner has received all writes that the context covers. {Unchanged} Try again, or read the key and use the new "
            + "context.") with { Retryable = true };

    public static KvError Renewed() => Failed(
        "The value's expiry has changed since it was read, so nothing was deleted. Read it again, or delete it without a context.");

    /// <summary>The owner that ran the delete had missed the change, and has removed any other values that the context covers.</summary>
    public static KvError RenewedElsewhere() => new(
        KvErrorCode.UpdateFailed,
        "The value's expiry has changed since it was read, so that value stays. Read it again, and delete it with the new context.",
        KvOutcome.Indeterminate);

    /// <summary>For a write with the context of a read: an expiry or a counter has changed since.</summary>
    public static bool NeedsNewRead(KvError? error) => error is { Code: KvErrorCode.UpdateFailed, Retryable: false };

    public static KvError ValueChanged() => Failed(
        $"The key has a structured value with changes that the context does not cover. {Unchanged} Send an update, write with the "
            + "context of a new read, or replace the value with last-write-wins.");

    public static KvError NothingToExpire() => Failed($"The key has no value that could expire. {Unchanged} Write one first.");

    public static KvError ExpiryWithoutRead() => Failed(
        $"The key has a plain value. {Unchanged} Change its expiry in an update without other operations, or send the context of a read.");

    public static KvError ExpiryOfSiblings(int count) => Failed(
        $"The key has {count} concurrent values, and an expiry can be changed only for one. {Unchanged} Read the key, and write one "
            + "value with the context of that read.");

    public static KvError CounterChanged() => Failed(
        $"A counter has changed since the read of this context, so the part that was read cannot be removed alone. {Unchanged} Read the "
            + "key again, or send no context to remove all increments.");

    public static KvError TooManyIds(int bytesMax) => new(
        KvErrorCode.Busy,
        $"The ids and results of the key's updates in the last {Update.IdLifetime.TotalMinutes} minutes exceed {bytesMax} bytes. "
            + $"{Unchanged} Try again later, send no id, or spread the updates over several keys.");

    public static KvError Spelling(string found) => new(
        KvErrorCode.InvalidMetadata,
        $"The content type must be {ContentTypes.Structured} or {ContentTypes.Update}, in lower case and without parameters; "
            + $"found {found}.");

    public static KvError ClockAhead() => new(
        KvErrorCode.NotReady,
        $"The owner's clock is far ahead of the other nodes', so it sets no expiry. {Unchanged} Correct its clock.",
        Retryable: true);

    public static KvError OtherType(EntryKey key, string wanted) =>
        Failed($"{key} has a value that is no {wanted}. Read it with GetAsync, and replace it with the context of that read.");

    public static KvError Full(long bytes, int entries, StructureSize max) => Large(
        $"The structured value would have {entries} entries of {bytes} bytes with their metadata; the limit is "
            + $"{max}. {Unchanged} Remove elements, or use several keys.");

    public static KvError WalksTooMuch(long bytes) => Large(
        $"The request would go through {bytes} bytes of the value at once; the limit is {StructureLimits.WalkedBytesMax}. {Unchanged} "
            + "Send several requests for smaller parts, with the context of a recent read or none.");

    public static KvError AddsTooMuch(long max) =>
        Large($"The write would add more than {max} bytes with its metadata. {Unchanged} Spread the value over several keys.");

    public static KvError TooDense(int elements, long max) =>
        Large($"A write of more than {elements} elements may add {max} bytes with its metadata. {Unchanged} Send several writes.");

    public static KvError TooMuchWork(int operations) =>
        Large($"An update of parts of this size may have {operations} operations. {Unchanged} Send several updates.");

    public static KvError NameTooLong(int max) =>
        Large($"A member or the name of a field must have at most {max} bytes. {Unchanged}");

    public static KvError PathTooLong(int max) => Large(
        $"The names and list positions that lead to an element would exceed {max} bytes. {Unchanged} Use shorter names. After hundreds of "
            + "insertions at one place in a list, write the list again as a whole.");

    private static KvError Invalid(string text) => new(KvErrorCode.InvalidUpdate, $"{text} {Unchanged}");

    private static KvError Failed(string text) => new(KvErrorCode.UpdateFailed, text);

    private static KvError Large(string text) => new(KvErrorCode.ValueTooLarge, text);

    private static string Shown(string text, int charsMax = ShownCharsMax) =>
        VisibleText.Of(text.Length <= charsMax ? text : string.Concat(text.EnumerateRunes().Take(charsMax)) + "…");
}
