using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The meta commands of memcached. Most classic commands are one of them with fixed flags.</summary>
internal static class ItemCommands
{
    // The opaque token, quiet mode, the key, a key in base64, and two hints for proxies.
    private const string CommonFlags = "OqkbPL";
    private const string GetFlags = "cfstuvENRT";

    /// <summary>The reply of <see cref="Peek"/> when the client may be the one to refresh the item. Run <see cref="Get"/> then.</summary>
    public static Reply NeedsPrimary { get; } = MemcachedText.Line("OWNER");

    public static KeyCommand Peek { get; } = Define("peek", writes: false, GetFlags, static call =>
        call.Item is { IsStale: true, IsClaimed: false } ? NeedsPrimary : GetItem(call));

    public static KeyCommand Get { get; } = Define("get", writes: true, GetFlags, GetItem);

    public static KeyCommand Set { get; } = Define("set", writes: true, "csCEFIMNT", SetItem);

    public static KeyCommand Delete { get; } = Define("delete", writes: true, "xCEFIT", DeleteItem);

    public static KeyCommand Arithmetic { get; } = Define("arithmetic", writes: true, "ctvCDEJMNT", ChangeNumber);

    public static KeyCommand Debug { get; } = Define("debug", writes: false, "", static call => MemcachedText.Line(
        call.Item is { } item ? $"ME {call.Key} exp={call.TimeToLive} cas={item.Cas} size={item.Bytes.Length}" : "EN"));

    /// <summary>The classic get. Its clients cannot be told to refresh an item.</summary>
    public static KeyCommand Fetch { get; } = Define("fetch", writes: false, "cv", FetchItem);

    /// <summary>The classic gat and touch.</summary>
    public static KeyCommand Touch { get; } = Define("touch", writes: true, "cvT", FetchItem);

    public static KeyCommand[] All => [Peek, Get, Set, Delete, Arithmetic, Debug, Fetch, Touch];

    private static KeyCommand Define(string name, bool writes, string ownFlags, Func<ItemCall, Reply> run)
    {
        string letters = CommonFlags + ownFlags;
        return KeyCommand.Read($"item.{name}", -ItemCall.FixedParts, Run) with { Writes = writes, IsInternal = true };

        Reply Run(KeyState key, Request request)
        {
            var call = new ItemCall(key, request);
            call.Flags.Require(letters);
            return run(call);
        }
    }

    private static Reply FetchItem(ItemCall call)
    {
        if (call.Item is not { } item)
            return call.Status("EN");
        call.Store(item with { ExpiresAt = call.ExpiryOf('T', item.ExpiresAt) });
        string cas = call.Flags.Has('c') ? $" {item.Cas}" : "";
        return call.Flags.Has('v')
            ? call.WithValue($"VALUE {call.Key} {item.Flags} {item.Bytes.Length}{cas}")
            : call.Status(cas == "" ? "HD" : $"HD{cas} {item.Flags}");
    }

    private static Reply GetItem(ItemCall call)
    {
        if (call.Item is null && !call.Flags.Has('N'))
            return call.Status("EN");
        CacheItem item = call.Item ?? new CacheItem(default, 0, call.NextCas, call.ExpiryOf('N'));
        bool wins = !item.IsClaimed && (call.Item is null || item.IsStale || item.ExpiresAt < call.ExpiryOf('R'));
        call.Store(item with { ExpiresAt = call.ExpiryOf('T', item.ExpiresAt), IsClaimed = item.IsClaimed || wins });
        return call.Show($"{(item.IsClaimed ? " Z" : "")}{(item.IsStale ? " X" : "")}{(wins ? " W" : "")}");
    }

    private static Reply SetItem(ItemCall call)
    {
        string mode = call.Flags.Mode?.ToUpperInvariant() ?? "S";
        CacheItem? old = call.Item;
        var fresh = new CacheItem(call.Value, call.Flags.Number<uint>('F') ?? 0, call.NextCas, call.ExpiryOf('T'));
        CacheItem? next = (mode, old) switch
        {
            ("S", _) or ("E", null) or ("R", not null) => fresh,
            ("A", not null) => new((byte[])[.. old.Bytes.Span, .. call.Value], old.Flags, fresh.Cas, old.ExpiresAt),
            ("P", not null) => new((byte[])[.. call.Value, .. old.Bytes.Span], old.Flags, fresh.Cas, old.ExpiresAt),
            ("A" or "P", null) when call.Flags.Has('N') => fresh with { ExpiresAt = call.ExpiryOf('N') },
            ("A" or "P" or "E" or "R", _) => null,
            _ => throw MemcachedText.ClientError("invalid mode for ms M token"),
        };
        bool replaces = mode is "S" or "R";
        if (replaces && old is not null && call.Flags.Has('I') && call.Flags.Number<ulong>('C') < old.Cas)
            next = fresh with { ExpiresAt = old.ExpiresAt, IsStale = true, IsClaimed = old.IsClaimed };
        else if (call.HasOtherCas && (replaces || (old is not null && mode != "E")))
            return call.Status(old is null ? "NF" : "EX");
        if (next is null)
            return call.Status("NS");
        call.Store(next);
        return call.Show();
    }

    private static Reply DeleteItem(ItemCall call)
    {
        if (call.Item is not { } item || call.HasOtherCas)
            return call.Status(call.Item is null ? "NF" : "EX");

        // The flag x leaves an empty item, which keeps only the version.
        CacheItem? emptied = call.Flags.Has('x')
            ? new(default, call.Flags.Number<uint>('F') ?? 0, call.Flags.Number<ulong>('E') ?? item.Cas, call.ExpiryOf('T'))
            : null;
        item = emptied ?? item;
        call.Store(call.Flags.Has('I')
            ? item with { Cas = call.NextCas, ExpiresAt = call.ExpiryOf('T', item.ExpiresAt), IsStale = true, IsClaimed = false }
            : emptied);
        return call.Status("HD");
    }

    // As in memcached, an increment wraps around and a decrement stops at 0.
    private static Reply ChangeNumber(ItemCall call)
    {
        ulong delta = call.Flags.Number<ulong>('D') ?? 1;
        Func<ulong, ulong> change = call.Flags.Mode switch
        {
            null or "I" or "i" or "+" => present => unchecked(present + delta),
            "D" or "d" or "-" => present => present - Math.Min(present, delta),
            _ => throw MemcachedText.ClientError("invalid mode for ma M token"),
        };
        CacheItem? old = call.Item;
        if (old is null ? !call.Flags.Has('N') : call.HasOtherCas)
            return call.Status(old is null ? "NF" : "EX");
        ulong number = old is null
            ? call.Flags.Number<ulong>('J') ?? 0
            : change(MemcachedText.Number<ulong>(old.Bytes.Span.Trim((byte)' '), "cannot increment or decrement non-numeric value"));
        long? expiresAt = call.ExpiryOf('T', old is null ? call.ExpiryOf('N') : old.ExpiresAt);
        call.Store(new CacheItem(MemcachedText.BytesOf($"{number}"), old?.Flags ?? 0, call.NextCas, expiresAt));

        // The flag q hides the number too, unless the command has created it.
        return old is not null && call.Flags.Has('q') ? call.Status("HD") : call.Show();
    }
}
