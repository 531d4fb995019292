using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>A field's value, a member, an element, or a counter. Each new instance is a change, also when its value is the same.</summary>
internal sealed record Item(byte[] Value)
{
    /// <summary>Never the negative zero, as in the usual encoding of Redis.</summary>
    public double Score { get; init => field = value == 0 ? 0 : value; }

    /// <summary>Unix milliseconds; null for never.</summary>
    public long? ExpiresAt { get; init; }

    /// <summary>The value is a whole number whose concurrent increments are added.</summary>
    public bool IsCounter { get; init; }

    /// <summary>The stored JSON of a value that is neither a string nor a counter. It keeps its type when it is copied.</summary>
    public byte[]? Json { get; init; }

    /// <summary>The item that this one was before its increments and changes of expiry; null when it had none.</summary>
    public Item? Origin { get; private init; }

    public static Item CounterOf(long number) => new(Request.Digits(number)) { IsCounter = true };

    /// <summary>Only for a counter.</summary>
    public Item CountedTo(long number) => this with { Value = Request.Digits(number), Origin = Origin ?? this };

    /// <summary>Keeps the expiry. A number of a document stays a number.</summary>
    public Item ReplacedBy(byte[] number) =>
        new(number) { ExpiresAt = ExpiresAt, Json = Json is [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..] ? number : null };

    public Item ExpiringAt(long? millis) => this with { ExpiresAt = millis, Origin = Origin ?? this };
}

/// <summary>An item with its name, which is empty in a list.</summary>
internal readonly record struct Member(byte[] Name, Item Item)
{
    // The least that the store adds to each item.
    private const int OverheadBytes = 16;

    public static long BytesOf(byte[] name, Item? item) => item is null ? 0 : OverheadBytes + name.Length + item.Value.Length;
}
