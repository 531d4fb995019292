using AkkaKv.Api;

namespace AkkaKv.Node.Watching;

/// <summary>A poll whose cursor is at the end of all copies.</summary>
internal sealed class WaitingPoll(WatchQuery query, WatchCursor cursor)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public WatchQuery Query => query;

    public WatchCursor Cursor => cursor;
}

/// <summary>The waiting polls by their prefixes, so that an event costs nothing for those of other keys. Not for several threads.</summary>
internal sealed class WaitingPolls
{
    private readonly Dictionary<int, HashSet<WaitingPoll>> _byHash = [];
    private readonly Dictionary<Shape, int> _countsByShape = [];

    public int Count { get; private set; }

    public WaitingPoll[] All => [.. _byHash.Values.SelectMany(static polls => polls)];

    public void Add(WaitingPoll poll)
    {
        _byHash.TryAdd(HashOf(poll), []);
        _byHash[HashOf(poll)].Add(poll);
        _countsByShape[ShapeOf(poll)] = _countsByShape.GetValueOrDefault(ShapeOf(poll)) + 1;
        Count++;
    }

    /// <returns>False when the poll was not waiting.</returns>
    public bool Remove(WaitingPoll poll)
    {
        if (!_byHash.TryGetValue(HashOf(poll), out HashSet<WaitingPoll>? polls) || !polls.Remove(poll))
            return false;
        if (polls.Count == 0)
            _byHash.Remove(HashOf(poll));
        if (--_countsByShape[ShapeOf(poll)] == 0)
            _countsByShape.Remove(ShapeOf(poll));
        Count--;
        return true;
    }

    public IReadOnlyList<WaitingPoll> Of(EntryKey key)
    {
        List<WaitingPoll>? found = null;
        foreach (Shape shape in _countsByShape.Keys)
        {
            if (!(shape.PrefixBytes > key.Name.Length)
                && _byHash.TryGetValue(HashOf(shape, key.Bucket, key.Name.Span), out HashSet<WaitingPoll>? polls))
                (found ??= []).AddRange(polls.Where(poll => poll.Query.Matches(key)));
        }

        return found ?? (IReadOnlyList<WaitingPoll>)[];
    }

    private static Shape ShapeOf(WaitingPoll poll) =>
        new(poll.Query.Bucket is not null, poll.Query.IsExact ? null : poll.Query.Prefix.Length);

    private static int HashOf(WaitingPoll poll) => HashOf(ShapeOf(poll), poll.Query.Bucket, poll.Query.Prefix.Span);

    private static int HashOf(Shape shape, string? bucket, ReadOnlySpan<byte> name)
    {
        var hash = new HashCode();
        hash.Add((shape, shape.HasBucket ? bucket : null));
        hash.AddBytes(name[..(shape.PrefixBytes ?? name.Length)]);
        return hash.ToHashCode();
    }

    /// <summary>The part of a key that a poll compares.</summary>
    /// <param name="PrefixBytes">Null for the whole name.</param>
    private readonly record struct Shape(bool HasBucket, int? PrefixBytes);
}
