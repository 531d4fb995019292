using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Log;

/// <summary>The type of a record. The numbers are on disk: never reuse one. Numbers up to 31 are reserved.</summary>
internal enum RecordType : byte
{
    /// <summary>Not a record: unused, zero-filled space.</summary>
    None = 0,

    /// <summary>A key's newest object.</summary>
    Put = 1,

    /// <summary>Dot counters up to this number may be in use. Object: the number, 8 bytes.</summary>
    DotsReserved = 2,

    /// <summary>A process opened the store. Object: see <see cref="SessionRecord"/>.</summary>
    Opened = 3,

    /// <summary>The process closed the store, and everything before this record was synced.</summary>
    Closed = 4,

    /// <summary>
    /// The last record of a segment; the log continues in the next. Object: the digest of the records before it, 4 bytes; empty when an
    /// older release wrote it.
    /// </summary>
    Sealed = 5,

    /// <summary>
    /// Carries only its floor. Written when the store is idle, so that damage to the last batch is recognized as
    /// corruption.
    /// </summary>
    Mark = 6,

    /// <summary>A key's newest hint: the object held for other nodes.</summary>
    HintPut = 7,

    /// <summary>The key no longer has an object; earlier records of the key are obsolete.</summary>
    Removed = 8,

    /// <summary>The key no longer has a hint.</summary>
    HintRemoved = 9,

    /// <summary>
    /// A fact's newest value; the key is its name in ASCII. An empty object means that the fact was removed.
    /// </summary>
    Fact = 10,

    /// <summary>A <see cref="Put"/> whose object is encrypted.</summary>
    EncryptedPut = 11,

    /// <summary>A <see cref="HintPut"/> whose object is encrypted.</summary>
    EncryptedHintPut = 12,

    /// <summary>A page of a large value.</summary>
    PagePut = 13,

    /// <summary>The page no longer exists.</summary>
    PageRemoved = 14,

    /// <summary>A <see cref="PagePut"/> whose object is encrypted.</summary>
    EncryptedPagePut = 15,

    /// <summary>An entry or the head of a replicated log.</summary>
    EntryPut = 16,

    /// <summary>The entry or head no longer exists.</summary>
    EntryRemoved = 17,

    /// <summary>An <see cref="EntryPut"/> whose object is encrypted.</summary>
    EncryptedEntryPut = 18,
}

/// <summary>Maps record types to spaces.</summary>
internal static class RecordTypes
{
    /// <summary>The newest type that this program knows.</summary>
    public const RecordType Newest = RecordType.EncryptedEntryPut;

    public static bool IsRemoval(RecordType type) =>
        type is RecordType.Removed or RecordType.HintRemoved or RecordType.PageRemoved or RecordType.EntryRemoved;

    /// <summary>Whether the record has an object, a hint, a page or an entry, plain or encrypted.</summary>
    public static bool IsPut(RecordType type) =>
        PlainOf(type) is RecordType.Put or RecordType.HintPut or RecordType.PagePut or RecordType.EntryPut;

    public static bool IsEncrypted(RecordType type) => PlainOf(type) != type;

    public static RecordType PlainOf(RecordType type) => type switch
    {
        RecordType.EncryptedPut => RecordType.Put,
        RecordType.EncryptedHintPut => RecordType.HintPut,
        RecordType.EncryptedPagePut => RecordType.PagePut,
        RecordType.EncryptedEntryPut => RecordType.EntryPut,
        _ => type,
    };

    public static RecordType EncryptedOf(RecordType put) => PlainOf(put) switch
    {
        RecordType.Put => RecordType.EncryptedPut,
        RecordType.HintPut => RecordType.EncryptedHintPut,
        RecordType.PagePut => RecordType.EncryptedPagePut,
        RecordType.EntryPut => RecordType.EncryptedEntryPut,
        _ => throw new InvariantException($"only a put is encrypted; found {put}"),
    };

    public static RecordType PutIn(StoreSpace space) => space switch
    {
        StoreSpace.Objects => RecordType.Put,
        StoreSpace.Hints => RecordType.HintPut,
        StoreSpace.Pages => RecordType.PagePut,
        StoreSpace.Entries => RecordType.EntryPut,
        _ => throw new InvariantException($"the space must have record types; found {(byte)space}"),
    };

    public static RecordType RemovedIn(StoreSpace space) => space switch
    {
        StoreSpace.Objects => RecordType.Removed,
        StoreSpace.Hints => RecordType.HintRemoved,
        StoreSpace.Pages => RecordType.PageRemoved,
        StoreSpace.Entries => RecordType.EntryRemoved,
        _ => throw new InvariantException($"the space must have record types; found {(byte)space}"),
    };
}
