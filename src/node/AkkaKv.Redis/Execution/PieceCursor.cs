using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Reads a collection, or a range of its ranks, one piece at a time.</summary>
internal sealed class PieceCursor(KeyTransaction transaction, EntryKey key, int start = 0, int end = int.MaxValue)
{
    private int _next = start;
    private int _end = end;

    /// <summary>A sorted set is read by score, not in its stored order.</summary>
    public bool IsByScore { get; init; }

    /// <summary>As in <see cref="Piece.FirstOf"/>.</summary>
    public int Share { get; init; } = 1;

    /// <summary>The latest piece, without the members that were taken; null before the first read, and for an absent key.</summary>
    public Piece? Current { get; private set; }

    /// <summary>The leader has members that were not read yet.</summary>
    public bool HasUnread => _next < _end;

    /// <summary>Reads the next piece, unless members are left.</summary>
    /// <returns>False at the end.</returns>
    /// <exception cref="RedisException">The key has no collection.</exception>
    public async ValueTask<bool> TryReadAsync()
    {
        if (Current is null or { Members: [] } && HasUnread)
        {
            Request read = PieceSteps.ReadRequest(key.Name, _next, _end - _next, IsByScore, Share);
            Current = PieceSteps.PieceOf(await transaction.RunPieceAsync(key, read));
            (_next, _end) = (_next + (Current?.Members.Length ?? 0), Math.Min(_end, Current?.Total ?? 0));
        }

        return Current is { Members.Length: > 0 };
    }

    /// <summary>Takes the members of the piece.</summary>
    /// <param name="last">The stored key up to which they are taken; null for all.</param>
    public Member[] Take(byte[]? last = null)
    {
        if (Current is not { Members: var all })
            return [];
        int count = last is null
            ? all.Length
            : all.TakeWhile(one => SortKey.Of(MemberOrder.Stored, one).SequenceCompareTo(last) <= 0).Count();
        Current = Current with { Members = all[count..] };
        return all[..count];
    }

    public async ValueTask CopyToAsync(CollectionFill fill)
    {
        while (await TryReadAsync())
            await fill.AddAsync(Take());
    }
}
