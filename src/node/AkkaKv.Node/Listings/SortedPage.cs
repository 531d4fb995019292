using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Listings;

/// <summary>Makes one page of keys in the order of their bytes, or in the reverse one. See ADR 95.</summary>
/// <remarks>
/// The indexes know strong keys with a tag only by their register, whose name is the tag. Keys that begin with it sort where the register
/// does. The others are scattered: they may sort anywhere, so each page reads all registers that have any.
/// </remarks>
internal sealed class SortedPage
{
    private readonly IndexCalls _calls;
    private readonly KeyQuery _query;

    // One more than the limit, which shows that another page follows.
    private readonly SortedSet<EntryKey> _first;

    public SortedPage(IndexCalls calls)
    {
        (_calls, _query) = (calls, calls.Query);
        IndexQuery order = calls.OrderedRange;
        _first = new(Comparer<EntryKey>.Create((left, right) => order.Compare(left.Name.Span, right.Name.Span)));
    }

    public async Task<KeyList> RunAsync()
    {
        // The keys of a page are spread evenly over the partitions. With four standard deviations more, few pages are short.
        double share = (double)_query.Limit / _calls.Source.Partitions;
        int limitOfEach = Math.Min(_query.Limit, (int)(share + (4 * Math.Sqrt(share)) + 3));
        if (await _calls.FirstByNameAsync(_calls.OrderedRange, limitOfEach) is { IsUnavailable: false } first && await KeepScatteredAsync())
        {
            int done = await KeepInOrderAsync(first.Keys);
            return PageUpTo(done < first.Keys.Count ? BoundAfter(first.Keys[done - 1].Key)
                : first.LastName is { } last ? BoundAfter(last, IsRegister(last)) : []);
        }

        // Without the order of the indexes, each page visits the whole range.
        await _calls.FindTagsAsync();
        await new HashWalk(_calls, _query.Bucket, 0, live => Keep(live.Key)).RunAsync();
        return PageUpTo([]);
    }

    private static KeyList PageOf(IReadOnlyList<EntryKey> keys, byte[] bound) => new(keys, NextCursor: null) { NextFrom = bound };

    /// <returns>The number of names that it has handled; at least one if there are any.</returns>
    private async Task<int> KeepInOrderAsync(IReadOnlyList<IndexedKey> names)
    {
        (int done, int found, List<LiveKey> live) = (0, 0, []);
        var resolver = new KeyResolver(_calls, names, Skipping);
        try
        {
            for (; done < names.Count; live.Clear())
            {
                (ReadOnlyMemory<byte> name, bool isLate) = (names[done].Key.Name, await resolver.ResolveNextAsync(live));
                EntryKey[] keys = [.. live.Select(static one => one.Key).Where(key => key.Name.Span.StartsWith(name.Span))];
                Array.ForEach(keys, Keep);
                (done, found) = (done + 1, found + keys.Sum(static key => EntryKey.WeightOf(key.Name.Length)));
                if (found >= _query.Limit || isLate)
                    break;
            }
        }
        catch (AkkaKvException) when (done > 0)
        {
            // The keys before a failure are a complete page. The next call begins at the failure, and reports it if it persists.
        }

        return done;
    }

    /// <returns>False if an owner cannot answer by name.</returns>
    private async Task<bool> KeepScatteredAsync()
    {
        for (IndexQuery? range = _calls.TagRange with { WithoutGrouped = true }; range is not null && StrongNames.IsStrong(_query.Bucket);)
        {
            if (await _calls.FirstByNameAsync(range, KeyQuery.LimitMax) is not { IsUnavailable: false } some)
                return false;
            IndexedKey[] registers = [.. some.Keys.Where(one => IsRegister(one.Key.Name.Span))];
            (var resolver, List<LiveKey> live) = (new KeyResolver(_calls, registers, static _ => ""), []);
            for (int left = registers.Length; left > 0; left--, live.Clear())
            {
                await resolver.ResolveNextAsync(live);
                live.ForEach(one => Keep(one.Key));
            }

            range = some.LastName is { } last ? range with { From = (byte[])[.. last, 0] } : null;
        }

        return true;
    }

    private string Skipping(StoreKey key) =>
        $" To leave this key out, continue with the cursor {ListCursor.Of(PageOf([], BoundAfter(key)))}.";

    private void Keep(EntryKey key)
    {
        if (_first.Add(key) && _first.Count > _query.Limit + 1)
            _first.Remove(_first.Max!);
    }

    /// <param name="bound">All keys on this side of it were found; empty if all were.</param>
    private KeyList PageUpTo(byte[] bound)
    {
        KeyQuery? rest = _query.After(PageOf([], bound));
        EntryKey[] keys = [.. _first.TakeWhile(key => rest?.Includes(key.Name.Span) is not true)];
        return keys.Length > _query.Limit ? PageOf(keys[..^1], BoundAfter(keys[^2].Name.Span, isRegister: false)) : PageOf(keys, bound);
    }

    private bool IsRegister(ReadOnlySpan<byte> name) => StrongNames.IsStrong(_query.Bucket) && !StrongNames.TagOf(name).IsEmpty;

    private byte[] BoundAfter(StoreKey key) => BoundAfter(key.Name.Span, IsRegister(key.Name.Span));

    // A register covers all names that begin with it.
    private byte[] BoundAfter(ReadOnlySpan<byte> name, bool isRegister) =>
        _query.Descending ? [.. name] : isRegister ? [.. name[..^1], (byte)(name[^1] + 1)] : [.. name, 0];
}
