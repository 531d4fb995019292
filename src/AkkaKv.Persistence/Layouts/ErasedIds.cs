using System.Text;
using AkkaKv.Api.Hashing;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Remembers erased entities, so that an old incarnation cannot continue. A hash is too short to identify its entity.</summary>
/// <remarks>The hashes share a fixed number of keys, because each key takes memory on its owners.</remarks>
internal sealed class ErasedIds(CellStore cells)
{
    /// <summary>Part of the format. Ten million erasures give each list 40 kB.</summary>
    public const int Lists = 1024;

    /// <summary>An older package reads and writes only a key for each entity. This time covers an upgrade of its processes.</summary>
    public static readonly TimeSpan OwnKeyLifetime = TimeSpan.FromDays(7);

    public async Task AddAsync(string stream)
    {
        uint hash = HashOf(stream);
        await cells.UpdateAsync<ErasedList>(ListKeyOf(hash), list =>
        {
            bool isNew = !list.Hashes.Contains(hash);
            if (isNew)
                list.Hashes.Add(hash);
            return isNew;
        });

        // Created empty first, so that a request from before a restore cannot fill it. Only another erasure can win the second swap.
        (_, Versioned<Cell> found) = await cells.Bucket.SwapAsync(OwnKeyOf(hash), 0, new Cell(), cells.Stopping);
        var trace = new Cell { Revision = cells.Bucket.NewId() };
        await cells.Bucket.SwapExpiringAsync(OwnKeyOf(hash), found.Version, trace, OwnKeyLifetime, cells.Stopping);
    }

    public async Task<bool> ContainsAsync(string stream)
    {
        uint hash = HashOf(stream);
        return (await cells.GetAsync<ErasedList>(ListKeyOf(hash))).Value.Hashes.Contains(hash)
            || (await cells.GetAsync<LogPosition>(OwnKeyOf(hash))).Exists;
    }

    private static uint HashOf(string stream) => (uint)Xxh64.Of(Encoding.ASCII.GetBytes(stream));

    private static string ListKeyOf(uint hash) => $"erasures/{hash % Lists}";

    private static string OwnKeyOf(uint hash) => $"erased/{hash:x}";
}
