using AkkaKv.Commands.Collections;

namespace AkkaKv.Commands.Values;

/// <summary>A value on its way from or to the format of Redis's files and dumps.</summary>
internal abstract record RdbValue
{
    /// <summary>A structured value that is no type of Redis.</summary>
    public static RdbValue Structure { get; } = new Foreign("a structure");

    /// <summary>For a value that commands see.</summary>
    public static RdbValue Of(StoredValue value) =>
        value.IsString ? new Text(value.Bytes)
        : value.AsCollection() is { } collection ? new Items(collection.Type, collection.All)
        : Structure;

    public sealed record Text(ReadOnlyMemory<byte> Bytes) : RdbValue;

    /// <param name="Members">The <see cref="StreamRows"/> for a stream. Those of a reader can be enumerated only once.</param>
    public sealed record Items(CollectionType Type, IEnumerable<Member> Members) : RdbValue;

    /// <summary>A type that only one of the two stores has.</summary>
    /// <param name="Kind">As in "an array".</param>
    public sealed record Foreign(string Kind) : RdbValue;
}
