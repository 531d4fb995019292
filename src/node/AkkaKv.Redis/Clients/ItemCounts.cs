using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Clients;

internal enum ItemCount
{
    GetHits,
    GetMisses,
    TouchHits,
    TouchMisses,
    DeleteHits,
    DeleteMisses,
    Sets,

    /// <summary>The failed commands that asked for no reply.</summary>
    UnreportedErrors,
}

/// <summary>The counters of memcached's stats, since the node's start or their last reset.</summary>
internal sealed class ItemCounts
{
    private readonly long[] _counts = new long[Enum.GetValues<ItemCount>().Length];

    /// <summary>The node's own counter of evictions is never reset.</summary>
    public long EvictionsAtReset { get; private set; }

    public long this[ItemCount count] => Volatile.Read(ref _counts[(int)count]);

    public void Add(ItemCount count) => Interlocked.Increment(ref _counts[(int)count]);

    /// <summary>Counts one of the <see cref="ItemCommands"/>, unless it has failed.</summary>
    public void Add(KeyCommand command, Reply reply)
    {
        bool isMiss = reply.Start.StartsWith("EN"u8) || reply.Start.StartsWith("NF"u8);
        ItemCount? count = command.Name switch
        {
            _ when reply.IsError => null,
            "item.fetch" or "item.peek" or "item.get" => isMiss ? ItemCount.GetMisses : ItemCount.GetHits,
            "item.touch" => isMiss ? ItemCount.TouchMisses : ItemCount.TouchHits,
            "item.delete" => isMiss ? ItemCount.DeleteMisses : ItemCount.DeleteHits,
            "item.set" => ItemCount.Sets,
            _ => null,
        };
        if (count is { } counted)
            Add(counted);
    }

    public void Reset(long evictions)
    {
        Array.Clear(_counts);
        EvictionsAtReset = evictions;
    }
}
