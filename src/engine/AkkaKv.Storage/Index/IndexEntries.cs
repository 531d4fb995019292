using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>The index entry of one key: 36 bytes.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct IndexEntry
{
    public ulong Place;
    public ulong Version;
    public int RecordBytes;
    public uint KeySlot;
    public uint HashTop;

    /// <summary>The number of its leaf in the <see cref="KeyOrder"/>.</summary>
    public int Leaf;
    public ushort KeyBytes;
    public Presence Presence;
    private EntryTraits _traits;

    public readonly bool Has(EntryTraits trait) => (_traits & trait) != EntryTraits.None;

    public void Set(EntryTraits trait, bool has) => _traits = has ? _traits | trait : _traits & ~trait;
}

[Flags]
internal enum EntryTraits : byte
{
    None = 0,

    /// <summary>Not set for a key that an opening has found, until its <see cref="RecordLife"/> is known.</summary>
    Examined = 1,
    Dead = 2,
    Expires = 4,
    Paged = 8,

    /// <summary>This process has written the record.</summary>
    Written = 16,

    Grouped = 32,

    /// <summary>As in <see cref="RecordLife"/>.</summary>
    ExpiresWhole = 64,
    Replaceable = 128,
}

/// <summary>
/// Numbered entries, in chunks that never move, and their keys. Released numbers are reused last in, first out.
/// </summary>
internal sealed class IndexEntries
{
    public const int EntryBytes = 36;

    private const int EntriesPerChunk = 512;

    private readonly List<IndexEntry[]> _chunks = [];
    private readonly KeyArena _arena = new();

    // Only chunks with keys that expire have them.
    private readonly List<Times[]?> _times = [];

    // Few values have pages, and each page has an entry of its own that is larger than this.
    private readonly Dictionary<int, uint> _pageBytes = [];
    private long _chunkBytes;
    private int _used;

    // Head of the list of free entries, as number + 1. Each free entry stores the next one.
    private int _free;

    public long Bytes => _chunkBytes + _arena.Bytes;

    /// <summary>The number of entries, free ones included. A free entry has no key.</summary>
    public int Count => _used;

    public ref IndexEntry this[int number] => ref _chunks[(int)((uint)number / EntriesPerChunk)][(uint)number % EntriesPerChunk];

    public ReadOnlySpan<byte> KeyOf(in IndexEntry entry) => _arena.Get(entry.KeySlot, entry.KeyBytes);

    public ReadOnlySpan<byte> KeyOf(int number) => KeyOf(this[number]);

    public int Add(ReadOnlySpan<byte> key, uint hashTop)
    {
        int number = TakeNumber();
        this[number] = new IndexEntry { HashTop = hashTop, KeySlot = _arena.Add(key), KeyBytes = checked((ushort)key.Length) };
        return number;
    }

    /// <summary>Unix seconds; <see cref="uint.MaxValue"/> for never.</summary>
    public uint DueOf(int number)
    {
        uint due = this[number].Has(EntryTraits.Examined) ? _times[number / EntriesPerChunk]?[number % EntriesPerChunk].Due ?? 0
            : SecondsOf(StateOf(number).ExpiresAtMillis);
        return due == 0 ? uint.MaxValue : due;
    }

    /// <param name="dueMillis">As in <see cref="RecordLife"/>.</param>
    public void SetDue(int number, long dueMillis)
    {
        this[number].Set(EntryTraits.Examined, true);
        if (dueMillis != 0 || _times[number / EntriesPerChunk] is not null)
            TimesOf(number).Due = SecondsOf(dueMillis);
    }

    public IndexState StateOf(int number)
    {
        ref IndexEntry entry = ref this[number];
        return new IndexState(entry.Presence, entry.Version, entry.Has(EntryTraits.Expires) ? TimesOf(number).ExpiresAtMillis : 0)
        {
            PageBytes = entry.Has(EntryTraits.Paged) ? _pageBytes[number] : 0,
            IsGrouped = entry.Has(EntryTraits.Grouped),
        };
    }

    public void SetState(int number, in IndexState state)
    {
        ref IndexEntry entry = ref this[number];
        (entry.Presence, entry.Version) = (state.Presence, state.Version);
        if (state.ExpiresAtMillis != 0)
            TimesOf(number).ExpiresAtMillis = Math.Max(1, state.ExpiresAtMillis);
        if (state.PageBytes != 0)
            _pageBytes[number] = state.PageBytes;
        else if (entry.Has(EntryTraits.Paged))
            _pageBytes.Remove(number);
        entry.Set(EntryTraits.Expires, state.ExpiresAtMillis != 0);
        entry.Set(EntryTraits.Paged, state.PageBytes != 0);
        entry.Set(EntryTraits.Grouped, state.IsGrouped);
    }

    public KeySum SumOf(int number, in IndexState state) => KeySum.Of(this[number].HashTop, state, this[number].RecordBytes);

    /// <inheritdoc cref="KeyArena.Last"/>
    public ReadOnlySpan<byte> LastKey(int length) => _arena.Last(length);

    /// <param name="last">The entry of <see cref="LastKey"/>.</param>
    public void Remove(int number, int last)
    {
        ref IndexEntry entry = ref this[number];
        SetState(number, default);
        this[last].KeySlot = entry.KeySlot;
        _arena.Remove(entry.KeySlot, entry.KeyBytes);
        entry = new IndexEntry { Place = (ulong)_free };
        _free = number + 1;
    }

    private static uint SecondsOf(long millis) => millis == 0 ? 0 : (uint)Math.Clamp((millis + 999) / 1000, 1, uint.MaxValue);

    private int TakeNumber()
    {
        if (_free != 0)
        {
            int number = _free - 1;
            _free = (int)this[number].Place;
            return number;
        }

        Invariant.Require(_used < int.MaxValue - 1, "an index holds fewer than 2^31 keys", _used);
        if (_used == _chunks.Count * (long)EntriesPerChunk)
        {
            _chunks.Add(new IndexEntry[EntriesPerChunk]);
            _times.Add(null);
            _chunkBytes += EntriesPerChunk * EntryBytes;
        }

        return _used++;
    }

    private ref Times TimesOf(int number)
    {
        if (_times[number / EntriesPerChunk] is not { } chunk)
        {
            _times[number / EntriesPerChunk] = chunk = new Times[EntriesPerChunk];
            _chunkBytes += EntriesPerChunk * Unsafe.SizeOf<Times>();
        }

        return ref chunk[number % EntriesPerChunk];
    }

    [StructLayout(LayoutKind.Sequential, Pack = 2)]
    private struct Times
    {
        // Unix seconds, or 0 for never.
        public uint Due;

        // 48 bits of milliseconds reach beyond the year 9999.
        private uint _expiryLow;
        private ushort _expiryHigh;

        public long ExpiresAtMillis
        {
            readonly get => ((long)_expiryHigh << 32) | _expiryLow;
            set => (_expiryHigh, _expiryLow) = ((ushort)(value >> 32), unchecked((uint)value));
        }
    }
}
