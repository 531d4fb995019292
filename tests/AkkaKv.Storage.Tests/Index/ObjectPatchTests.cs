using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Index;

public sealed class ObjectPatchTests : IDisposable
{
    private static readonly byte[] Payload = new byte[2000];

    private StoreDriver _driver = new(new FakeDisk());

    public ObjectPatchTests() => Write((1, false));

    [Fact]
    public void A_patch_is_a_small_record_that_reads_compactions_openings_and_backups_apply()
    {
        long before = _driver.Store.Status.BytesWritten;
        Write((2, true), (3, true));

        (_driver.Store.Status.BytesWritten - before).ShouldBeLessThan(400);
        _driver.ReaderOf("k").VersionOf(StoreDriver.Key("k")).ShouldBe(VersionHash.Of(Version(3)));
        for (int round = 0; round < 3; round++)
        {
            Require(3);
            Reopen();
            _driver.ReaderOf("k").VersionOf(StoreDriver.Key("k")).ShouldBeNull();
            for (int one = 0; one < 30; one++)
                _driver.Write("other", new byte[1000]);
            _driver.Compact();
        }

        using var copy = new StoreCopy(_driver.Disk.Restart(Survival.All), keys: null);
        VersionHash.Of(copy.Read(StoreDriver.Key("k"))).ShouldBe(VersionHash.Of(Version(3)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_whole_write_outdates_the_patch_also_if_a_crash_prevents_its_removal(bool crashes)
    {
        Write((2, true), (3, false));
        if (crashes)
            Reopen();
        _driver.Commit();

        Require(3);
        _driver.Store.Status.PageKeys.ShouldBe(crashes ? 1 : 0);
    }

    // A heal writes the same version whole. An edit that extended the old patch would be acknowledged, and no read would apply it.
    [Fact]
    public void A_patch_that_a_crash_has_left_beside_its_own_version_is_not_offered_to_the_next_edit()
    {
        Write((2, true));
        _driver.ReaderOf("k").ReadPatch(StoreDriver.Key("k")).ShouldNotBeNull();
        Write((2, false));
        Reopen();

        Require(2);

        _driver.Store.Status.PageKeys.ShouldBe(1);
        _driver.ReaderOf("k").ReadPatch(StoreDriver.Key("k")).ShouldBeNull();
    }

    [Fact]
    public void A_patch_that_follows_a_whole_write_at_once_is_not_removed_with_the_earlier_one()
    {
        Write((2, true));
        _driver.Stage("k", Version(3));
        _driver.EndTurn();
        Write((4, true));
        _driver.Commit();

        Reopen();
        Require(4);
    }

    // A fixture is never changed: a new format gets a new one.
    [Fact]
    public void The_first_format_of_a_patch_is_read() =>
        KeptPayload.Patched(SiblingSetCodec.Encode(Version(1)), Convert.FromBase64String("ByEBAU0AAAAAAAAAAgEAAgoBAAAAAAAAAAIAAAAAAAAA0A9DfpyZFPn2xtAP"))
            .ToArray().ShouldBe(SiblingSetCodec.Encode(Version(2)).ToArray());

    [Fact]
    public void An_edit_that_names_its_payload_by_its_bytes_is_read()
    {
        byte[] patch = [.. Convert.FromBase64String("ByEBAU0AAAAAAAAAAgEAAgoBAAAAAAAAAAIAAAAAAAAA0A9DfpyZFPn2xtAP"), 2, 3, 0, 0, 0, 2, 0, 0, 0, 7, 8];

        KeptPayload.Patched(SiblingSetCodec.Encode(Version(1)), patch).ToArray()
            .ShouldBe(SiblingSetCodec.Encode(Version(2, [0, 0, 0, 7, 8, .. Payload[5..]])).ToArray());
    }

    [Fact]
    public void An_edit_names_its_payload_by_the_dot_and_the_time()
    {
        SiblingSet edited = Version(2, [.. Payload[..^1], 7]);
        ulong name = StableHash.Of(Convert.FromHexString("4D00000000000000" + "0100000000000000" + "0100000000000000"));
        byte[] patch =
        [
            .. Convert.FromBase64String("ByEBAU0AAAAAAAAAAgEAAgoBAAAAAAAAAAIAAAAAAAAA0A8="), .. BitConverter.GetBytes(name),
            .. Convert.FromHexString("D00F" + "03" + "CF070000" + "01000000" + "07"),
        ];

        KeptPayload.Between(Version(1), edited, aboveBytes: 0, editBytesMax: 400).ToArray().ShouldBe(patch);
        KeptPayload.Patched(SiblingSetCodec.Encode(Version(1)), patch).ToArray().ShouldBe(SiblingSetCodec.Encode(edited).ToArray());
    }

    [Fact]
    public void Random_edits_are_restored_from_their_patch()
    {
        var random = new Random(1);
        for (int round = 0; round < 500; round++)
        {
            byte[] before = random.GetItems<byte>([0, 0, 1], 2000), after = [.. before, .. new byte[random.Next(2) * random.Next(400)]];
            for (int runs = random.Next(6), length; runs > 0; runs--)
                random.NextBytes(after.AsSpan(random.Next(after.Length + 1 - (length = random.Next(30))), length));

            ReadOnlyMemory<byte> patch = KeptPayload.Between(Version(1, before), Version(2, after), aboveBytes: 0, editBytesMax: 400);

            KeptPayload.Patched(SiblingSetCodec.Encode(Version(1, before)), patch).Span.SequenceEqual(SiblingSetCodec.Encode(Version(2, after)).Span)
                .ShouldBeTrue($"round {round} of seed 1");
        }
    }

    public void Dispose() => _driver.Dispose();

    internal static SiblingSet Version(int number, byte[]? payload = null) =>
        SiblingSet.Empty.Put(VersionVector.Empty, new Dot(77, (ulong)number), new ValueContent(payload ?? Payload, null, 1, ExpiresAtMillis: number));

    private void Write(params (int Number, bool IsPatch)[] versions)
    {
        Array.ForEach(versions, one => _driver.Stage("k", Version(one.Number), one.IsPatch ? Payload : null));
        _driver.Commit();
    }

    private void Require(int version) => _driver.Value("k").ShouldBe(SiblingSetCodec.Encode(Version(version)).ToArray());

    private void Reopen() => _driver = new StoreDriver(_driver.Disk.Restart(Survival.All));
}
