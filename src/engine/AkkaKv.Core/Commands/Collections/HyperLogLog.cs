using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.Intrinsics;

namespace AkkaKv.Commands.Collections;

/// <summary>Estimates the number of distinct elements. It has the hash and the bytes of Redis, so the two give the same counts.</summary>
/// <remarks>
/// The join of two is the maximum of each register. Source of the estimate: Ertl, "New cardinality estimation algorithms for HyperLogLog
/// sketches", 2017.
/// </remarks>
internal sealed class HyperLogLog
{
    private const int IndexBits = 14;
    private const int Registers = 1 << IndexBits;
    private const int RankBits = 64 - IndexBits;
    private const int RegisterBits = 6;
    private const int HeaderBytes = 16;
    private const int DenseBytes = Registers * RegisterBits / 8;

    // The dense bytes of as many registers as a vector has.
    private const int VectorBytes = 16 * RegisterBits / 8;
    private const int SparseBytesMax = 3000;
    private const int SparseRankMax = 32;

    private readonly byte[] _ranks = new byte[Registers];

    // As in Redis, a dense one never becomes sparse again.
    private bool _isDense;

    /// <returns>Null for other bytes.</returns>
    public static HyperLogLog? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || !bytes.StartsWith("HYLL"u8))
            return null;
        var sketch = new HyperLogLog();
        return bytes[4] switch
        {
            0 when sketch.TryReadDense(bytes[HeaderBytes..]) => sketch,
            1 when sketch.TryReadSparse(bytes[HeaderBytes..]) => sketch,
            _ => null,
        };
    }

    /// <summary>True if the bytes are a dense sketch that none of the elements would change. Reads only their registers.</summary>
    public static bool Covers(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte[]> elements)
    {
        if (bytes.Length != HeaderBytes + DenseBytes || !bytes.StartsWith("HYLL\0"u8))
            return false;
        foreach (byte[] element in elements)
        {
            (int index, int rank) = RegisterOf(element);
            ReadOnlySpan<byte> group = bytes[(HeaderBytes + (index / 4 * 3))..];
            if (rank > (((group[0] | (group[1] << 8) | (group[2] << 16)) >> (index % 4 * RegisterBits)) & 0x3F))
                return false;
        }

        return true;
    }

    /// <returns>True when a register has grown.</returns>
    public bool Add(ReadOnlySpan<byte> element)
    {
        (int index, int rank) = RegisterOf(element);
        return Raise(index, rank);
    }

    public HyperLogLog Join(HyperLogLog other)
    {
        for (int index = 0; index < Registers; index++)
            Raise(index, other._ranks[index]);
        _isDense |= other._isDense;
        return this;
    }

    public long Estimate()
    {
        var counts = new double[1 << RegisterBits];

        // Few ranks occur, and counting one is vectorized.
        for (int rank = 0, left = Registers; left > 0; left -= (int)counts[rank++])
            counts[rank] = _ranks.AsSpan().Count((byte)rank);
        double sum = Registers * Tau(1 - (counts[RankBits + 1] / Registers));
        for (int rank = RankBits; rank >= 1; rank--)
            sum = (sum + counts[rank]) / 2;
        sum += Registers * Sigma(counts[0] / Registers);
        return long.CreateSaturating(Math.Round(0.5 / Math.Log(2) * Registers * Registers / sum, MidpointRounding.AwayFromZero));
    }

    /// <summary>The last byte of the header marks the cached count as stale.</summary>
    public byte[] Encode()
    {
        List<byte>? sparse = _isDense ? null : Sparse();
        return [.. "HYLL"u8, sparse is null ? (byte)0 : (byte)1, .. new byte[10], 0x80, .. sparse?.ToArray() ?? Dense()];
    }

    private static (int Index, int Rank) RegisterOf(ReadOnlySpan<byte> element)
    {
        ulong hash = Murmur64A(element);
        return ((int)(hash % Registers), BitOperations.TrailingZeroCount((hash >> IndexBits) | (1UL << RankBits)) + 1);
    }

    private static double Sigma(double x)
    {
        double sum = x == 1 ? double.PositiveInfinity : x;
        for (double weight = 1, before = -1; sum != before; weight *= 2)
            (before, sum) = (sum, sum + ((x *= x) * weight));
        return sum;
    }

    private static double Tau(double x)
    {
        if (x is 0 or 1)
            return 0;
        double sum = 1 - x;
        for (double weight = 0.5, before = -1; sum != before; weight /= 2)
            (before, sum) = (sum, sum - (Math.Pow(1 - (x = Math.Sqrt(x)), 2) * weight));
        return sum / 3;
    }

    // Source: Appleby's MurmurHash2 for 64 bits, with the seed of Redis.
    private static ulong Murmur64A(ReadOnlySpan<byte> bytes)
    {
        const ulong Multiplier = 0xc6a4a7935bd1e995;
        ulong hash = 0xadc83b19 ^ ((ulong)bytes.Length * Multiplier);
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            hash = (hash ^ (Fold(BinaryPrimitives.ReadUInt64LittleEndian(bytes) * Multiplier) * Multiplier)) * Multiplier;
        for (int at = 0; at < bytes.Length; at++)
            hash ^= (ulong)bytes[at] << (8 * at);
        return Fold(Fold(bytes.IsEmpty ? hash : hash * Multiplier) * Multiplier);

        static ulong Fold(ulong value) => value ^ (value >> 47);
    }

    private bool Raise(int index, int rank)
    {
        bool grows = rank > _ranks[index];
        _ranks[index] = Math.Max(_ranks[index], (byte)rank);
        return grows;
    }

    // Three bytes hold four registers.
    private bool TryReadDense(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != DenseBytes)
            return false;
        var groupBytes = Vector128.Create((byte)0, 1, 2, 2, 3, 4, 5, 5, 6, 7, 8, 8, 9, 10, 11, 11);
        Span<byte> last = stackalloc byte[Vector128<byte>.Count];
        bytes[^VectorBytes..].CopyTo(last);
        for (Span<byte> ranks = _ranks; !ranks.IsEmpty; bytes = bytes[VectorBytes..], ranks = ranks[Vector128<byte>.Count..])
        {
            Vector128<byte> packed = Vector128.Create(bytes.Length > VectorBytes ? bytes : last);
            Vector128<int> group = Vector128.Shuffle(packed, groupBytes).AsInt32();
            Vector128<int> low = (group & Vector128.Create(0x3F)) | ((group << 2) & Vector128.Create(0x3F00));
            (low | ((group << 4) & Vector128.Create(0x3F_0000)) | ((group << 6) & Vector128.Create(0x3F00_0000))).AsByte().CopyTo(ranks);
        }

        return _isDense = true;
    }

    private byte[] Dense()
    {
        var bytes = new byte[DenseBytes];
        for (int index = 0, at = 0; index < Registers; index += 4)
        {
            int group = _ranks[index] | (_ranks[index + 1] << 6) | (_ranks[index + 2] << 12) | (_ranks[index + 3] << 18);
            (bytes[at++], bytes[at++], bytes[at++]) = ((byte)group, (byte)(group >> 8), (byte)(group >> 16));
        }

        return bytes;
    }

    // Runs, with each number less one: 00nnnnnn and 01nnnnnn nnnnnnnn for zeros, 1rrrrrnn for a rank.
    private bool TryReadSparse(ReadOnlySpan<byte> bytes)
    {
        int index = 0;
        while (!bytes.IsEmpty)
        {
            (int rank, int run, int length) = bytes switch
            {
                [< 0x40 and var code, ..] => (0, code + 1, 1),
                [>= 0x80 and var code, ..] => (((code >> 2) & 31) + 1, (code & 3) + 1, 1),
                [var high, var low, ..] => (0, (((high & 63) << 8) | low) + 1, 2),
                _ => (0, int.MaxValue, 1),
            };
            if (run > Registers - index)
                return false;
            _ranks.AsSpan(index, rank == 0 ? 0 : run).Fill((byte)rank);
            index += run;
            bytes = bytes[length..];
        }

        return index == Registers;
    }

    // Null when the dense form is needed or smaller.
    private List<byte>? Sparse()
    {
        var bytes = new List<byte>();
        for (int index = 0, run; index < Registers; index += run)
        {
            byte rank = _ranks[index];
            if (rank > SparseRankMax || bytes.Count > SparseBytesMax)
                return null;
            run = _ranks.AsSpan(index).IndexOfAnyExcept(rank) is >= 0 and var end ? end : Registers - index;
            run = rank == 0 ? run : Math.Min(run, 4);
            if (rank == 0 && run > 64)
                bytes.Add((byte)(0x40 | ((run - 1) >> 8)));
            bytes.Add((byte)(rank == 0 ? run - 1 : 0x80 | ((rank - 1) << 2) | (run - 1)));
        }

        return bytes;
    }
}
