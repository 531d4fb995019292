using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Encryption;

/// <summary>A key file in memory, and the values that the stores with it must have.</summary>
internal sealed class EncryptedLog(params EncryptionKey[] keys)
{
    public static readonly EncryptionKey Old = KeyOf(1);
    public static readonly EncryptionKey New = KeyOf(2);
    public static readonly EncryptionKey Other = KeyOf(3);

    private readonly Dictionary<(string Key, StoreSpace Space), byte[]?> _expected = [];
    private readonly RandomSource _salts = new(1);
    private int _writes;
    private byte[] _fact = [];

    /// <summary>Without keys a store is opened without encryption, and a running one finds a malformed file.</summary>
    public EncryptionKey[] Keys { get; set; } = keys;

    public List<string> Progress { get; } = [];

    public List<string> Failures { get; } = [];

    public StoreOptions Options => StoreDriver.Options() with
    {
        Encryption = Keys.Length == 0 ? null : new(Read) { Progressed = Progress.Add, Failed = Failures.Add, DrawSalt = _salts.NextUInt64 },
    };

    public static KeyRing RingOf(params EncryptionKey[] all) => new("keys", all);

    public static byte[] Secret(int number) => Encoding.ASCII.GetBytes($"confidential {number}".PadRight(100, '.'));

    public static bool HasPlaintext(FakeDisk disk) => disk.List().Any(name => disk.Content(name).AsSpan().IndexOf("confidential"u8) >= 0);

    /// <summary>An index whose deletion failed has the id in its header until the next opening, but no value.</summary>
    public static bool HasTraceOf(FakeDisk disk, EncryptionKey key) => disk.List().Any(name =>
        !name.EndsWith(".index", StringComparison.Ordinal) && disk.Content(name).AsSpan().IndexOf(BitConverter.GetBytes(key.Id)) >= 0);

    public StoreDriver Open(FakeDisk disk) => new(disk, Options);

    /// <summary>A running store with live and superseded records in compacted files, sealed segments and the active one.</summary>
    public StoreDriver Filled()
    {
        StoreDriver driver = Open(new FakeDisk());
        driver.WriteFact("fact", 7);
        _fact = [7];
        Write(driver, 70);
        driver.Compact();
        driver.Store.Status.Compaction!.Runs.ShouldBePositive();
        Write(driver, 45);
        return driver;
    }

    public void Write(StoreDriver driver, int count)
    {
        for (int end = _writes + count; _writes < end; _writes++)
        {
            string key = (_writes % 3) switch { 0 => "once-" + _writes, 1 => "often-" + (_writes % 4), _ => "register" };
            StoreSpace space = _writes % 5 == 0 ? StoreSpace.Hints : StoreSpace.Objects;
            byte[]? value = _writes % 7 == 6 ? null : Secret(_writes);
            (value is null ? driver.Remove(key, space) : driver.Write(key, value, space)).ShouldBe(StoreOutcome.Done);
            _expected[(key, space)] = value;
        }
    }

    public void Check(StoreDriver driver, string when = "")
    {
        driver.Fact("fact").ShouldBe(_fact, when);
        foreach (((string key, StoreSpace space), byte[]? value) in _expected)
            driver.Value(key, space).AsSpan().SequenceEqual(value).ShouldBeTrue($"{key} in {space}, {when}");
    }

    /// <summary>The store says that it needs only the new key, and that holds after a power failure too.</summary>
    public void CheckRotated(StoreDriver driver, string when = "")
    {
        EncryptionStatus status = driver.Store.Status.Encryption!;
        (status.CurrentKey, status.OlderKeys.Count, status.BytesLeft, status.Fault).ShouldBe((New.ToString(), 0, 0L, null), when);
        Check(driver, when);
        FakeDisk durable = driver.Disk.Restart(Survival.Nothing);
        (HasPlaintext(durable), HasTraceOf(durable, Old), HasTraceOf(durable, New)).ShouldBe((false, false, true), when);
        Check(new EncryptedLog(New).Open(durable), when);
    }

    private static EncryptionKey KeyOf(byte fill) => new([.. Enumerable.Repeat(fill, EncryptionKey.Bytes)]);

    private KeyRing Read() => Keys.Length > 0 ? RingOf(Keys) : throw new EncryptionKeyException("The file is malformed.");
}
