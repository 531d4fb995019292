using System.IO.Hashing;
using System.Text;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Remembers erased entities, so that an old incarnation cannot continue. A hash is too short to identify its entity.</summary>
/// <remarks>The hashes share a fixed number of keys, because each key takes memory on its owners.</remarks>
internal sealed class ErasedIds(CellStore cells)
{
    /// <summary>Part of the format. Ten million erasures give each list 40 kB.</summary>
    public const int Lists = 1024;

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
    }

    public async Task<bool> ContainsAsync(string stream)
    {
        uint hash = HashOf(stream);
        return (await cells.GetAsync<ErasedList>(ListKeyOf(hash))).Value.Hashes.Contains(hash)
            || (await cells.GetAsync<LogPosition>(OwnKeyOf(hash))).Exists;
    }

    private static uint HashOf(string stream) => (uint)XxHash64.HashToUInt64(Encoding.ASCII.GetBytes(stream));

    private static string ListKeyOf(uint hash) => $"erasures/{hash % Lists}";

    // An earlier release stored a key for each erased entity.
    private static string OwnKeyOf(uint hash) => $"erased/{hash:x}";
}
