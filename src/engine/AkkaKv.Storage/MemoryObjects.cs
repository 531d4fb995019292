namespace AkkaKv.Storage;

/// <summary>The objects of one index of a memory store, by the numbers of their entries.</summary>
internal sealed class MemoryObjects
{
    private const int PlacesPerChunk = 512;
    private const int PlaceBytes = 16;

    // The header of an array, and its padding.
    private const int ArrayOverheadBytes = 32;

    private readonly List<Place[]> _chunks = [];

    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that dead keys and free places take.</summary>
    public long IdleBytes { get; private set; }

    public byte[]? this[int number] => At(number).Object;

    /// <param name="stored">Null frees the place.</param>
    public void Set(int number, byte[]? stored, bool isDead)
    {
        if (number / PlacesPerChunk == _chunks.Count)
        {
            _chunks.Add(new Place[PlacesPerChunk]);
            Count(default, PlacesPerChunk);
        }

        Count(At(number), -1);
        At(number) = new Place(stored, IsLive: stored is not null && !isDead);
        Count(At(number), 1);
    }

    private void Count(Place place, long times)
    {
        long bytes = times * (PlaceBytes + (place.Object is { } stored ? stored.Length + ArrayOverheadBytes : 0));
        Bytes += bytes;
        IdleBytes += place.IsLive ? 0 : bytes;
    }

    private ref Place At(int number) => ref _chunks[number / PlacesPerChunk][number % PlacesPerChunk];

    private readonly record struct Place(byte[]? Object, bool IsLive);
}
