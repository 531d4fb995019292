using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;
using static AkkaKv.Storage.Tests.Encryption.EncryptedLog;

namespace AkkaKv.Storage.Tests.Encryption;

public class EncryptionTests
{
    private const string Segment = "segment-0000000001.log";

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 3)]
    public void Only_an_encrypted_directory_has_the_new_format_and_no_plaintext(bool encrypts, byte version)
    {
        var log = new EncryptedLog(encrypts ? [Old] : []);
        StoreDriver driver = log.Filled();
        log.Check(driver);
        HasPlaintext(driver.Disk).ShouldBe(!encrypts);
        driver.Disk.Content("manifest")[8].ShouldBe(version);
        log.Check(log.Open(driver.Disk.Restart(Survival.Nothing)));
    }

    [Theory]
    [InlineData(false, "Set Store:EncryptionKeyFile")]
    [InlineData(true, "which keys lacks")]
    public void A_missing_or_wrong_key_is_no_damage_and_changes_nothing(bool hasFile, string message)
    {
        var log = new EncryptedLog(Old);
        FakeDisk disk = log.Filled().Disk.Restart(Survival.All);
        FakeDisk damaged = disk.Restart(Survival.All);
        damaged.Flip(damaged.List().First(name => name.EndsWith(".log", StringComparison.Ordinal)), 3);
        foreach (FakeDisk tried in new[] { disk, damaged })
        {
            tried.CallsUntilPowerCut = 1;
            var refusal = Should.Throw<StoreOpenException>(() => new EncryptedLog(hasFile ? [Other] : []).Open(tried));
            refusal.Damage.ShouldBeNull();
            refusal.Message.ShouldContain(message);
            tried.CallsUntilPowerCut = 0;
        }

        log.Check(log.Open(disk));
        Should.Throw<StoreOpenException>(() => log.Open(damaged)).Damage.ShouldNotBeNull();
    }

    [Fact]
    public void A_manifest_from_before_the_encryption_is_refused()
    {
        FakeDisk plain = new EncryptedLog().Filled().Disk;
        StoreDriver driver = new EncryptedLog(Old).Open(plain.Restart(Survival.All));
        driver.Write("key", Secret(1));
        WholeFile.Replace(driver.Disk, "manifest", plain.Content("manifest"));
        Should.Throw<StoreOpenException>(() => new StoreDriver(driver.Disk.Restart(Survival.All))).Message.ShouldContain("from before");
    }

    [Fact]
    public void Copies_of_a_directory_and_long_runs_repeat_no_salt_with_the_same_counter()
    {
        FakeDisk disk = new EncryptedLog(Old).Open(new FakeDisk()).Disk;
        var envelopes = new List<byte[]>();
        for (int copy = 0; copy < 3; copy++)
        {
            var options = new EncryptionOptions(() => RingOf(Old)) { BytesPerSalt = 5 * (100 + EnvelopeFormat.HeaderBytes) };
            var driver = new StoreDriver(disk.Restart(Survival.All), StoreDriver.Options() with { Encryption = options });
            for (int i = 0; i < 20; i++)
                driver.Write("key", Secret(1));
            driver.Value("key").ShouldBe(Secret(1));
            envelopes.AddRange(EncryptedPuts(driver.Disk).Select(record => record.Object.ToArray()));
        }

        envelopes.DistinctBy(bytes => Convert.ToHexString(bytes.AsSpan(EnvelopeFormat.Salt))).Count().ShouldBe(12);
        envelopes.DistinctBy(bytes => Convert.ToHexString(bytes.AsSpan(EnvelopeFormat.HeaderBytes))).Count().ShouldBe(60);
    }

    [Fact]
    public void An_envelope_decrypts_only_unchanged_and_for_its_own_store_space_and_key()
    {
        using var encryptor = new RecordEncryptor(7, () => Old, new EncryptionOptions(() => RingOf(Old)) { DrawSalt = () => 5 });
        byte[] envelope = encryptor.Encrypt(RecordType.EncryptedPut, [1], "value"u8).ToArray();
        // Computed by another implementation from docs/internals/storage-format.md.
        Convert.ToHexString(envelope).ShouldBe(
            "BEC21840A5688174050000000000000005000000000000000000000011A02B9D6AC96ADEDD003C26E3392C6F3B13AFAC93");
        Decrypts(envelope).ShouldBeTrue();
        Decrypts(envelope, store: 8).ShouldBeFalse();
        Decrypts(envelope, type: RecordType.EncryptedHintPut).ShouldBeFalse();
        Decrypts(envelope, key: 2).ShouldBeFalse();
        foreach (int at in Enumerable.Range(0, envelope.Length))
        {
            Decrypts(envelope[..at]).ShouldBeFalse();
            Decrypts([.. envelope.Select((value, index) => (byte)(index == at ? value ^ 1 : value))]).ShouldBeFalse();
        }

        static bool Decrypts(byte[] bytes, ulong store = 7, RecordType type = RecordType.EncryptedPut, byte key = 1)
        {
            using var decryptor = new RecordDecryptor(store, RingOf(Old).Find);
            Memory<byte> content = bytes.ToArray();
            return decryptor.TryDecrypt(type, [key], ref content);
        }
    }

    [Fact]
    public void A_value_that_was_moved_to_another_key_is_reported_and_does_not_stop_a_rotation()
    {
        var log = new EncryptedLog(Old);
        StoreDriver driver = log.Open(new FakeDisk());
        WriteValueOfAUnderB(driver);
        using (StoppedStore store = StoppedStore.Open(driver.Disk.Restart(Survival.All), RingOf(Old)))
            store.Check().Damage.ShouldHaveSingleItem().Finding.ShouldContain("authentication");
        driver.Read("b").Outcome.ShouldBe(StoreOutcome.Corrupt);

        log.Keys = [New, Old];
        driver.Compact();
        driver.Store.Status.Encryption!.OlderKeys.ShouldBeEmpty();
        driver.Value("a").ShouldBe(Secret(1));
        driver.Read("b").Outcome.ShouldBe(StoreOutcome.Corrupt);
    }

    [Fact]
    public void An_altered_value_stops_a_restore_only_until_it_is_superseded()
    {
        StoreDriver driver = new EncryptedLog(Old).Open(new FakeDisk());
        WriteValueOfAUnderB(driver);
        Should.Throw<StoreOpenException>(() => Copy()).Message.ShouldContain("authentication");
        driver.Write("b", Secret(3));
        using StoreCopy copy = Copy();
        copy.Entries.Count().ShouldBe(2);

        StoreCopy Copy() => new(driver.Disk.Restart(Survival.All), RingOf(Old));
    }

    private static void WriteValueOfAUnderB(StoreDriver driver)
    {
        driver.Write("a", Secret(1));
        driver.Write("b", Secret(2));
        StoredRecord[] puts = EncryptedPuts(driver.Disk);
        var at = new LogPosition(1, (uint)puts[1].Offset);
        RecordFormat.Write(
            driver.Disk.Content(Segment).AsSpan((int)at.Offset), RecordFormat.StoreSeed(driver.Store.Identity.StoreId), at, at,
            RecordType.EncryptedPut, StoreDriver.Key("b").Bytes.Span, puts[0].Object.Span);
    }

    private static StoredRecord[] EncryptedPuts(FakeDisk disk)
    {
        using StoppedStore store = StoppedStore.Open(disk.Restart(Survival.All));
        return
        [
            .. store.Records(damage => Assert.Fail(damage.ToString())).Where(record => record.Type == "encrypted-put")
                .Select(record => record with { Object = record.Object.ToArray() }),
        ];
    }
}
