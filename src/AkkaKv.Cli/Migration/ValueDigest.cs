using AkkaKv.Cli.Rdb;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Rdb;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Migration;

/// <summary>Compares values whatever their encodings, and whatever the order of their members.</summary>
/// <param name="Type">Null for a string.</param>
/// <param name="ExpiresAt">That of the key in Unix milliseconds; the largest number for never.</param>
/// <param name="FirstFieldExpiry">The same for the earliest of its fields.</param>
internal sealed record ValueDigest(CollectionType? Type, ulong Sum, long ExpiresAt, long FirstFieldExpiry)
{
    public long FirstExpiry => Math.Min(ExpiresAt, FirstFieldExpiry);

    /// <param name="now">Redis keeps expired fields for a while, so those do not count.</param>
    /// <returns>Null for an absent key.</returns>
    public static ValueDigest? Of(TimedValue? timed, long now)
    {
        (ulong sum, ulong count, long first, long end) = (0, 0, long.MaxValue, timed?.ExpiresAt ?? long.MaxValue);
        if (timed?.Value is not RdbValue.Items(var type, var members))
            return timed is null ? null : new(Type: null, timed.Value is RdbValue.Text(var bytes) ? Add(0, bytes.Span) : 0, end, first);
        foreach ((byte[] name, Item item) in members.Where(one => (one.Item.ExpiresAt ?? long.MaxValue) > now))
        {
            // Redis does not tell its replicas when it has last seen a consumer.
            bool isConsumer = type == CollectionType.Stream && name.StartsWith("c/"u8);
            long number = item.ExpiresAt ?? (item.Score == 0 ? 0 : BitConverter.DoubleToInt64Bits(item.Score));
            sum += Add(Add(type == CollectionType.List ? count : (ulong)number, name), isConsumer ? [] : item.Value);
            (count, first) = (count + 1, Math.Min(first, item.ExpiresAt ?? first));
        }

        return count == 0 ? null : new(type, sum, end, first);
    }

    public static bool AreEqual(ValueDigest? left, ValueDigest? right, long toleranceMillis) => left is null || right is null
        ? left == right
        : (left.Type, left.Sum) == (right.Type, right.Sum) && Math.Abs(left.ExpiresAt - right.ExpiresAt) <= toleranceMillis;

    // A checksum alone is linear, so two fields could swap their values unnoticed.
    public static ulong Add(ulong hash, ReadOnlySpan<byte> bytes) => Mix(Crc64.Of(bytes, Mix(Mix(hash) + (ulong)bytes.Length + 1)));

    private static ulong Mix(ulong bits) => ulong.RotateLeft((bits ^ (bits >> 31)) * 0x9E37_79B9_7F4A_7C15, 29) * 0xBF58_476D_1CE4_E5B9;
}
