using System.Collections;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Intents;

/// <summary>The keys of a decision record. Each step of a commit reads the record, but only recovery uses its keys.</summary>
internal sealed class EncodedKeys : IReadOnlyList<StoreKey>
{
    private EncodedKeys(ReadOnlyMemory<byte> bytes, int count) => (Bytes, Count) = (bytes, count);

    public ReadOnlyMemory<byte> Bytes { get; }

    public int Count { get; }

    private IReadOnlyList<StoreKey> Decoded => field ??= Decode();

    public StoreKey this[int index] => Decoded[index];

    /// <returns>Null unless all the bytes are a list of keys.</returns>
    public static EncodedKeys? Of(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        int count = input.Count(TransactionLimits.ListedKeysMax);
        for (int at = 0; at < count; at++)
        {
            if (!StoreKey.IsCanonical(input.Block(StoreKey.BytesMax).Span))
                return null;
        }

        return input.IsComplete ? new EncodedKeys(bytes, count) : null;
    }

    public IEnumerator<StoreKey> GetEnumerator() => Decoded.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private StoreKey[] Decode()
    {
        var input = new ByteReader(Bytes);
        return IntentLists.ReadKeys(ref input)!;
    }
}
