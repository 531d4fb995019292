namespace AkkaKv.Commands.Rdb;

/// <summary>The byte before a value: its type and its encoding. Source: rdb.h of Redis and of Valkey.</summary>
internal enum RdbType
{
    String = 0,
    List = 1,
    Set = 2,
    SortedSetWithText = 3,
    Hash = 4,
    SortedSet = 5,
    Module = 7,
    ListZiplist = 10,
    SetOfIntegers = 11,
    SortedSetZiplist = 12,
    HashZiplist = 13,
    ListOfZiplists = 14,
    Stream = 15,
    HashListpack = 16,
    SortedSetListpack = 17,
    ListOfListpacks = 18,
    StreamWithCounts = 19,
    SetListpack = 20,
    StreamWithActiveTimes = 21,

    // Only the release candidates of Redis 7.4 gave these two numbers another meaning.
    ValkeyExpiringHash = 22,
    ValkeyPathHash = 23,
    ExpiringHash = 24,
    ExpiringHashListpack = 25,
    StreamWithProducers = 26,
    StreamWithReleases = 27,
    Array = 28,
    TemplateListpack = 29,
    SharedTemplateListpack = 30,
    TemplateHash = 31,
    SharedTemplateHash = 32,
    Bitmap = 33,
    ExpiringSetListpack = 34,
    ExpiringSet = 35,
}

/// <summary>In a file, the byte before anything that is no key.</summary>
internal enum RdbOpcode
{
    EnterpriseRecency = 107,
    NoEviction = 241,
    Template = 242,
    ModuleMetadata = 243,
    SlotSizes = 244,
    Functions = 245,
    ModuleData = 247,
    IdleTime = 248,
    Frequency = 249,
    Property = 250,
    Sizes = 251,
    ExpiryMillis = 252,
    ExpirySeconds = 253,
    Database = 254,
    End = 255,
}

/// <summary>The versions of the format that we write. A server reads its own version and earlier ones.</summary>
internal static class RdbVersion
{
    public const int Redis5 = 9;

    /// <summary>Adds the counts of streams, from which the lag of a group follows.</summary>
    public const int Redis7 = 10;

    /// <summary>Adds the expiry of hash fields. Valkey does not read it.</summary>
    public const int Redis74 = 12;

    /// <summary>Has the shorter one of <see cref="PackedStrings.HasTwoForms"/>.</summary>
    public const int Redis88 = 14;

    /// <summary>Adds the expiry of hash fields in another form. Redis does not read it.</summary>
    public const int Valkey9 = 80;
}
