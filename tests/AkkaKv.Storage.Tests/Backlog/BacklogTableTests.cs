using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Disk;

namespace AkkaKv.Storage.Tests.Backlog;

public sealed class BacklogTableTests : IDisposable
{
    private static readonly BacklogOptions Tiny = new() { BlockBytes = 128, ChunkBlocks = 3, BufferKeys = 8, Fanout = 2 };

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(1, ulong.MaxValue, 0)]
    [InlineData(2, ulong.MaxValue, 500)]
    [InlineData(3, 0xF000_0000_0000_0001, 0)]
    public void It_agrees_with_a_dictionary_also_when_hashes_collide_and_writes_fail(ulong seed, ulong hashMask, int filterBytes)
    {
        var random = new RandomSource(seed);
        using var file = new BacklogFile(new FailingDisk(new LocalDisk(_directory.Path), random), "backlog-keys-0", Tiny, filterBytes);
        (var table, Dictionary<int, WaitingRecord> twin, int faults) = (new BacklogTable(file, Tiny), [], 0);
        for (int step = 1; step <= 6000; step++)
        {
            int key = random.Next(800);
            WaitingRecord? before = table.Find(BytesOf(key), HashOf(key) & hashMask);
            before.ShouldBe(twin.Remove(key, out WaitingRecord known) ? known : null, $"seed {seed}, step {step}");
            WaitingRecord? after = random.NextDouble() < (step / 1500 % 2 == 0 ? 0.8 : 0.05) ? twin[key] = RecordOf(step) : null;
            if (before != after)
                table.Change(BytesOf(key), HashOf(key) & hashMask, before, after);
            faults += table.Fault is null ? 0 : 1;
            if (step % 5 == 0)
                table.Retry();
            if (random.NextDouble() < 0.2)
                table.Step();
            if (step % 100 == 0 && random.NextUInt64() / 2 is var first)
            {
                table.Scan(first, 2 * first).Select(one => (BitConverter.ToInt32(one.Key), one.Record)).OrderBy(one => one.Item1).ToList().ShouldBe(
                    [.. from one in twin let hash = HashOf(one.Key) & hashMask where hash >= first && hash <= 2 * first orderby one.Key select (one.Key, one.Value)],
                    $"seed {seed}, step {step}");
            }
        }

        table.Count.ShouldBe(twin.Count);
        faults.ShouldBePositive();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_purge_removes_replaced_objects_from_the_file_while_the_table_changes(ulong seed)
    {
        const int Keys = 600;
        using var file = new BacklogFile(new LocalDisk(_directory.Path), "backlog-hints-0", Tiny, 0);
        (var table, var random, Dictionary<int, string> twin) = (new BacklogTable(file, Tiny), new RandomSource(seed), []);
        for (int key = 0; key < Keys; key++)
            Set(key, key % 9 == 0 ? "MARK" : "kept");
        for (int key = 0; key < Keys; key += 9)
            Set(key, key % 2 == 0 ? "new" : null);
        HasMark().ShouldBeTrue();

        foreach (bool _ in table.Purge())
        {
            Set(random.Next(Keys), random.Next(4) == 0 ? null : "later");
            table.Step();
        }

        HasMark().ShouldBeFalse($"seed {seed}");
        table.Scan(0, ulong.MaxValue).ToDictionary(one => BitConverter.ToInt32(one.Key), one => Encoding.ASCII.GetString(one.Record.Object.Span))
            .ShouldBe(twin, ignoreOrder: true);

        void Set(int key, string? value)
        {
            WaitingRecord? after = value is null ? null : RecordOf(1) with { Bytes = BytesOf(key).Length + value.Length, Object = Encoding.ASCII.GetBytes(value) };
            if (twin.Remove(key) || value is not null)
                table.Change(BytesOf(key), HashOf(key), table.Find(BytesOf(key), HashOf(key)), after);
            if (value is not null)
                twin[key] = value;
        }

        bool HasMark()
        {
            using IStoreFile stored = new LocalDisk(_directory.Path).Open("backlog-hints-0");
            byte[] bytes = new byte[stored.Length];
            stored.ReadAt(0, bytes);
            return bytes.AsSpan().IndexOf("MARK"u8) >= 0;
        }
    }

    [Fact]
    public void The_file_shrinks_with_its_keys_and_goes_with_the_last_one()
    {
        using var file = new BacklogFile(new LocalDisk(_directory.Path), "backlog-keys-0", Tiny, 0);
        BacklogTable table = Filled(file, 4000);
        long full = file.Length;
        Remove(100, 4000);
        file.Length.ShouldBeLessThan(OperatingSystem.IsLinux() ? full / 4 : 2 * full);
        Remove(0, 100);
        Directory.GetFiles(_directory.Path, "backlog-*").ShouldBeEmpty();

        void Remove(int first, int end)
        {
            for (int key = first; key < end; key++, table.Step())
                table.Change(BytesOf(key), HashOf(key), RecordOf(key + 1), after: null);
            for (int step = 0; step < 500; step++)
                table.Step();
        }
    }

    [Fact]
    public void A_damaged_block_is_an_error_and_never_an_absent_key()
    {
        var disk = new LocalDisk(_directory.Path);
        using var file = new BacklogFile(disk, "backlog-keys-0", Tiny, 0);
        BacklogTable table = Filled(file, 64);
        using (IStoreFile other = disk.Open("backlog-keys-0"))
            other.WriteAt(0, new byte[file.Length]);

        Should.Throw<InvalidDataException>(() => table.Find(BytesOf(1), HashOf(1))).Message.ShouldContain("rebuilds this file");
    }

    private static byte[] BytesOf(int key) => [.. BitConverter.GetBytes(key), .. new byte[key % 30]];

    private static ulong HashOf(int key) => StableHash.Of(BytesOf(key));

    private static WaitingRecord RecordOf(int step) => new(new LogPosition(1, (uint)step), step, Presence.Deleted, (ulong)step, (uint)step);

    private static BacklogTable Filled(BacklogFile file, int keys)
    {
        var table = new BacklogTable(file, Tiny with { Fanout = new BacklogOptions().Fanout });
        for (int key = 0; key < keys; key++)
            table.Change(BytesOf(key), HashOf(key), before: null, RecordOf(key + 1));
        return table;
    }

    private sealed class FailingDisk(IStoreDisk disk, RandomSource random) : IStoreDisk, IStoreFile
    {
        private IStoreFile _file = null!;

        public string Directory => disk.Directory;

        public long FreeBytes => disk.FreeBytes;

        public long Length => _file.Length;

        public IDisposable Lock() => disk.Lock();

        public IReadOnlyList<string> List() => disk.List();

        public IStoreFile Create(string name)
        {
            _file = disk.Create(name);
            return this;
        }

        public IStoreFile Open(string name) => disk.Open(name);

        public void Delete(string name) => disk.Delete(name);

        public void Rename(string from, string to) => disk.Rename(from, to);

        public void SyncDirectory() => disk.SyncDirectory();

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
        {
            bool fails = random.NextDouble() < 0.01;
            _file.WriteAt(offset, fails ? bytes[..(bytes.Length / 2)] : bytes);
            if (fails)
                throw new DiskFullException("no space left on device");
        }

        public int ReadAt(long offset, Span<byte> buffer) => _file.ReadAt(offset, buffer);

        public void Sync() => _file.Sync();

        public void Dispose() => _file.Dispose();
    }
}
