namespace AkkaKv.Storage;

/// <summary>The objects of one index of a memory store, by the numbers of their entries, and the order of their use.</summary>
/// <remarks>Invariant: the keys that may be evicted form a ring through the place of <see cref="None"/>.</remarks>
internal sealed class MemoryObjects
{
    public const int None = -1;

    private const int PlacesPerChunk = 512;
    private const int PlaceBytes = 24;

    // The header of an array, and its padding.
    private const int ArrayOverheadBytes = 32;

    private readonly List<Place[]> _chunks = [];
    private Place _ends = new() { Older = None, Newer = None };

    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that dead keys and free places take.</summary>
    public long IdleBytes { get; private set; }

    /// <summary>The least recently used key.</summary>
    public int Oldest => _ends.Newer;

    public byte[]? this[int number] => At(number).Object;

    /// <param name="stored">Null frees the place.</param>
    public void Set(int number, byte[]? stored, bool isDead)
    {
        if (number / PlacesPerChunk == _chunks.Count)
        {
            _chunks.Add(new Place[PlacesPerChunk]);
            Count(default, PlacesPerChunk);
        }

        Unlink(number);
        Count(At(number), -1);
        At(number) = new Place { Object = stored, IsLive = stored is not null && !isDead };
        Count(At(number), 1);
    }

    /// <summary>Makes a key the last to be evicted, or the first.</summary>
    public void Link(int number, bool asOldest = false)
    {
        Unlink(number);
        ref Place place = ref At(number);
        (place.Older, place.Newer, place.IsLinked) = asOldest ? (None, _ends.Newer, true) : (_ends.Older, None, true);
        At(place.Older).Newer = At(place.Newer).Older = number;
    }

    private void Unlink(int number)
    {
        ref Place place = ref At(number);
        if (place.IsLinked)
            (At(place.Older).Newer, At(place.Newer).Older, place.IsLinked) = (place.Newer, place.Older, false);
    }

    private void Count(Place place, long times)
    {
        long bytes = times * (PlaceBytes + (place.Object is { } stored ? stored.Length + ArrayOverheadBytes : 0));
        Bytes += bytes;
        IdleBytes += place.IsLive ? 0 : bytes;
    }

    private ref Place At(int number) => ref number == None ? ref _ends : ref _chunks[number / PlacesPerChunk][number % PlacesPerChunk];

    private struct Place
    {
        public byte[]? Object;
        public int Older;
        public int Newer;
        public bool IsLinked;
        public bool IsLive;
    }
}
