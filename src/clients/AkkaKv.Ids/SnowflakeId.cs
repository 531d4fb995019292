namespace AkkaKv.Ids;

/// <summary>An id taken apart.</summary>
/// <param name="UnixMillis">When it was made, by the clock of its maker, in milliseconds since 1970.</param>
/// <param name="Datacenter">The upper part of the worker.</param>
/// <param name="Machine">The lower part of the worker.</param>
/// <param name="Sequence">Its number among its worker's ids of that millisecond.</param>
internal readonly record struct SnowflakeId(long UnixMillis, int Datacenter, int Machine, int Sequence)
{
    /// <summary>Takes an id apart; any number that is not negative is one.</summary>
    public static SnowflakeId Decode(long id, SnowflakeLayout layout)
    {
        IdInvariant.Require(id >= 0, "an id is not negative", id);
        int worker = (int)(id >> layout.SequenceBits) & layout.WorkerMax;
        return new SnowflakeId(
            layout.EpochUnixMillis + (id >> (layout.WorkerBits + layout.SequenceBits)),
            worker >> layout.MachineBits,
            worker & ((1 << layout.MachineBits) - 1),
            (int)id & layout.SequenceMax);
    }
}
