using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>
/// A run of counters that the store reserved for one replica, so that a dot needs no request to the store.
/// </summary>
/// <remarks>
/// Invariant: the counters taken strictly increase, across blocks too, while the writer id stays the same. The rest of a block
/// at a stop is never used.
/// </remarks>
public sealed class DotBlock
{
    private ulong _writer;
    private ulong _next;
    private ulong _end;

    public bool IsEmpty => _next == _end;

    /// <summary>Continues with a new block; the rest of the old one is given up.</summary>
    public void Refill(ulong writer, ulong first, int count)
    {
        Invariant.Require(count > 0, "a block has at least one counter", count);
        Invariant.Require(first > 0, "counters start at 1", first);
        Invariant.Require(writer != _writer || first >= _end, "a new block lies after the old one", first);
        _writer = writer;
        _next = first;
        _end = first + (ulong)count;
    }

    /// <summary>Dots of the rest of the block have another writer id from now on.</summary>
    public void Rename(ulong writer) => _writer = writer;

    /// <summary>The next dot, without taking it.</summary>
    public Dot Peek()
    {
        Invariant.Require(!IsEmpty, "an empty block is refilled before a dot is taken", _end);
        return new Dot(_writer, _next);
    }

    public Dot Take()
    {
        Dot dot = Peek();
        _next++;
        return dot;
    }
}
