using AkkaKv.Core.Groups;
using AkkaKv.Core.Raft;

namespace AkkaKv.Storage.Tests.Groups;

public class LogCodecTests
{
    private const string EntryBytes = "010200" + "07ac0206" + "01" + "0807060504030201" + "0504" + "024f4b" + "03aabbcc";
    private const string HeadBytes = "0101" + "09" + "07ac0207" + "64" + "e807" + "05";

    [Fact]
    public void An_entry_keeps_its_bytes()
    {
        var outcome = new RequestOutcome(new LogRequestId(0x0102030405060708, 5, 4), "OK"u8.ToArray());
        var entry = new LogEntry(new EntryId(7, 300), EntryKind.Seal, new byte[] { 0xaa, 0xbb, 0xcc }, [outcome]) { NeedsSync = false };
        Convert.ToHexStringLower(LogCodec.Encode(entry, previousTerm: 6).Span).ShouldBe(EntryBytes);

        StoredEntry read = LogCodec.DecodeEntry(Convert.FromHexString(EntryBytes)).ShouldNotBeNull();
        read.Previous.ShouldBe(new EntryId(6, 299));
        Convert.ToHexStringLower(LogCodec.Encode(read.Entry, previousTerm: 6).Span).ShouldBe(EntryBytes);
    }

    [Fact]
    public void A_head_keeps_its_bytes()
    {
        var head = new HeadRecord(new HardState(9, IsRecovering: true), new LogPrefix(new EntryId(7, 300), SealTerm: 7), 100, 1000) { Loss = 5 };
        Convert.ToHexStringLower(LogCodec.Encode(head).Span).ShouldBe(HeadBytes);
        LogCodec.DecodeHead(Convert.FromHexString(HeadBytes)).ShouldBe(head);
        LogCodec.Encode(head with { IsRemoved = true }).Span[1].ShouldBe((byte)3);
    }

    [Fact]
    public void A_key_keeps_its_bytes()
    {
        Convert.ToHexStringLower(LogRig.Name.KeyOf(300).Span).ShouldBe("00" + "0000000000000000" + "0300000000000000" + "0040000000000000" + "2c01000000000000");
        LogName.Of(LogRig.Name.KeyOf(300)).ShouldBe((LogRig.Name, 300));
    }

    [Fact]
    public void A_shortened_or_extended_record_is_not_read()
    {
        (byte[] entry, byte[] head) = (Convert.FromHexString(EntryBytes), Convert.FromHexString(HeadBytes));
        foreach (byte[] bytes in Others(entry))
            LogCodec.DecodeEntry(bytes).ShouldBeNull();
        foreach (byte[] bytes in Others(head))
            LogCodec.DecodeHead(bytes).ShouldBeNull();

        static IEnumerable<byte[]> Others(byte[] record) =>
            Enumerable.Range(0, record.Length).Select(length => record[..length]).Append([.. record, 0]).Append([2, .. record[1..]]);
    }
}
