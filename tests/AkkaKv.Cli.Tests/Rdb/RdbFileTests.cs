using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Architecture.Tests;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Migration;
using AkkaKv.Cli.Rdb;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Tests.Rdb;

/// <summary>Each server in the name of a file has saved the keys of RealRedis.AddAllTypes. Redis 8.8 also ran ARSET, XNACK and FUNCTION.</summary>
public sealed class RdbFileTests
{
    private const int TimeoutMillis = 120_000;
    private const int AllocatedBytesMax = 4 << 20;

    private static readonly int Mutations = int.Parse(Environment.GetEnvironmentVariable("AKKAKV_MUTATIONS") ?? "500");

    public static TheoryData<string> Servers => ["redis-5.0", "redis-6.2", "redis-8.8", "valkey-9.1"];

    [Fact]
    public void The_checksum_is_that_of_Redis_wherever_its_input_is_divided()
    {
        byte[] bytes = FileOf("redis-8.8")[..^8];

        Crc64.Of("123456789"u8).ShouldBe(0xE9C6_D914_C4B8_D9CAUL);
        for (int at = 0; at < 20; at++)
            Crc64.Of(bytes.AsSpan(at), Crc64.Of(bytes.AsSpan(0, at))).ShouldBe(BitConverter.ToUInt64(FileOf("redis-8.8").AsSpan(^8)));
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public void All_encodings_of_a_value_read_alike(string server)
    {
        Dictionary<string, ValueDigest?> found = DigestsOf(server), expected = DigestsOf("redis-6.2");
        string[] timeless = [.. expected.Keys.Except(["stream", "bigstream", "fields", "bighash", "empty"])];

        timeless.Length.ShouldBeGreaterThan(25);
        timeless.Where(key => found[key] != expected[key]).ShouldBeEmpty();
        found["bighash"]!.FirstExpiry.ShouldBe(server is "redis-5.0" or "redis-6.2" ? 4100000000700 : 4100000000691);

        static Dictionary<string, ValueDigest?> DigestsOf(string name) => new RdbFile(new MemoryStream(FileOf(name)), _ => { }).Keys()
            .ToDictionary(key => Encoding.Latin1.GetString(key.Name), key => ValueDigest.Of(key.Value, now: 0));
    }

    [Fact]
    public void What_AkkaKv_lacks_is_named_and_later_keys_are_read()
    {
        List<string> warnings = [];
        Read(FileOf("redis-8.8"), warnings.Add).Single(entry => entry.Damage is not null).Damage!.ShouldContain("an array");
        warnings.ShouldHaveSingleItem().ShouldContain("name=greetings");

        byte[] module = [7, 1, .. "j"u8, 0x81, 0x45, 0xE2, 0x52, 0x38, 0xDF, 0x91, 0x2C, 3, 5, 2, .. "{}"u8, 0];
        Read([.. "REDIS0009"u8, .. module, 0, 1, .. "k"u8, 0, 0xFF, .. new byte[8]]).Select(entry => entry.Damage)
            .ShouldBe(["It is of the module type ReJSON-RL, which AkkaKv does not have.", null]);
    }

    [Fact]
    public void Hashes_take_their_fields_from_a_template()
    {
        byte[] packed = PackedStrings.ToListpack([[.. "5"u8], [.. "y"u8]]);
        byte[] keys = [32, 1, .. "a"u8, 5, 1, .. "x"u8, 30, 1, .. "b"u8, (byte)packed.Length, .. packed];

        Read([.. "REDIS0015"u8, 242, 5, 1, 1, .. "f"u8, .. keys, 0xFF, .. new byte[8]])
            .Select(entry => Encoding.UTF8.GetString(entry.Values[0].Value.Span)).ShouldBe(["""{"f":"x"}""", """{"f":"y"}"""]);
    }

    [Theory(Timeout = TimeoutMillis)]
    [MemberData(nameof(Servers))]
    public Task Every_damaged_file_is_refused_within_a_bound_of_memory(string server) => Task.Run(() =>
    {
        byte[] whole = FileOf(server);
        for (int seed = 0; seed < Mutations; seed++)
        {
            (byte[] damaged, long before) = (Mutated(whole, new Random(seed)), GC.GetAllocatedBytesForCurrentThread());
            Should.Throw<RdbException>(() => Read(damaged), $"seed {seed}");
            (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(AllocatedBytesMax, $"seed {seed}");
        }
    }, TestContext.Current.CancellationToken);

    [Fact(Timeout = TimeoutMillis)]
    public Task A_damaged_payload_with_a_right_checksum_restores_a_whole_value_or_changes_nothing() => Task.Run(() =>
    {
        byte[][] values = [.. new RdbFile(new MemoryStream(FileOf("valkey-9.1")), _ => { }).Keys().Select(key => BytesOf(key.Value.Value))];
        (var old, int refused) = (new StoredValue("old"u8.ToArray()), 0);
        for (int seed = 0; seed < 4 * Mutations; seed++)
        {
            byte[] body = [.. Mutated(values[seed % values.Length], new Random(seed)), RdbVersion.Redis74, 0];
            (var key, long before) = (new KeyState(old, now: 1, 1 << 20) { Draw = _ => 0 }, GC.GetAllocatedBytesForCurrentThread());
            byte[] payload = [.. body, .. BitConverter.GetBytes(Crc64.Of(body))];
            Reply reply = KeyCommand.ByName["restore"].Apply(key, RespConnection.RequestOf("restore", "k", 0, payload, "replace"));

            refused += reply.IsError ? 1 : 0;
            key.IsChanged.ShouldBe(!reply.IsError, $"seed {seed}");
            KeyCommand.ByName["dump"].Apply(key, RespConnection.RequestOf("dump", "k")).IsError.ShouldBeFalse($"seed {seed}");
            (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(AllocatedBytesMax, $"seed {seed}");
        }

        refused.ShouldBeInRange(Mutations, (4 * Mutations) - 1);

        static byte[] BytesOf(RdbValue value)
        {
            using var bytes = new MemoryStream();
            new RdbValueWriter(new(bytes), RdbVersion.Redis74).Write(value is RdbValue.Items items ? items with { Members = [.. items.Members] } : value, null);
            return bytes.ToArray();
        }
    }, TestContext.Current.CancellationToken);

    [Fact]
    public void Cut_joined_and_padded_input_is_read_whole_or_its_rest_is_named()
    {
        byte[][] files = [FileOf("redis-5.0"), FileOf("redis-6.2"), FileOf("valkey-9.1")];
        byte[][] paddings = [[], [], new byte[512], [.. "\r\n"u8], [.. Enumerable.Repeat((byte)'c', 40)]];
        int[] counts = Array.ConvertAll(files, file => Read(file).Length), outcomes = new int[3];
        for (int seed = 0; seed < Mutations; seed++)
        {
            (var random, List<byte> input, int keys, bool isIntact) = (new Random(seed), [], 0, true);
            for (int parts = random.Next(1, 4); parts > 0; parts--)
            {
                // With all of its checksum cut off, a padded file is one that was saved without a checksum.
                (int chosen, int fault) = (random.Next(files.Length), random.Next(10));
                byte[] file = files[chosen], junk = [(byte)"xRa\xff"[random.Next(4)], .. file.Skip(random.Next(99, 999)).Take(random.Next(60))];
                input.AddRange(fault switch { 0 => file[..random.Next(1, 12)], 1 => file[..^random.Next(1, 8)], 2 => file[..^random.Next(9, file.Length)], _ => file });
                input.AddRange([.. paddings[random.Next(paddings.Length)], .. fault == 3 ? junk : []]);
                (keys, isIntact) = (keys + counts[chosen], isIntact && fault > 3);
            }

            (List<string> warnings, int read) = ([], 0);
            var all = new RdbFile(new MemoryStream([.. input]), warnings.Add);
            RdbException? damage = Record.Exception(() => read = all.Keys().Count())?.ShouldBeOfType<RdbException>($"seed {seed}");

            (damage is null && !all.HasLeftData).ShouldBe(isIntact, $"seed {seed}");
            if (isIntact)
                read.ShouldBe(keys, $"seed {seed}");
            else if (damage is null)
                Regex.Matches(warnings.Single(), @"\d+").Sum(number => int.Parse(number.Value)).ShouldBe(input.Count, $"seed {seed}");
            outcomes[isIntact ? 0 : damage is null ? 1 : 2]++;
        }

        outcomes.ShouldAllBe(count => count > Mutations / 20);
    }

    private static byte[] FileOf(string server) => File.ReadAllBytes(Path.Combine(SourceTree.Root, $"tests/AkkaKv.Cli.Tests/Rdb/Files/{server}.rdb"));

    private static KeyValues[] Read(byte[] file, Action<string>? warn = null) =>
        [.. new RdbFile(new MemoryStream(file), warn ?? (_ => { })).Keys().Select(key => RdbEntries.Of(key.Database, key.Name, key.Value, default))];

    private static byte[] Mutated(byte[] bytes, Random random)
    {
        int at = random.Next(bytes.Length);
        byte[][] lengths = [[0x80, 0x1F, 0xFF, 0xFF, 0xFF], [0x81, .. Enumerable.Repeat((byte)0xFF, 8)], [0xC3, 1, 0x80, 0x1F, 0, 0, 0]];
        return random.Next(5) switch
        {
            0 => bytes[..at],
            1 => [.. bytes[..at], .. bytes[(at + 1)..]],
            2 => [.. bytes[..at], .. lengths[random.Next(lengths.Length)], .. bytes[(at + 1)..]],
            _ => [.. bytes[..at], (byte)(bytes[at] ^ random.Next(1, 256)), .. bytes[(at + 1)..]],
        };
    }
}
