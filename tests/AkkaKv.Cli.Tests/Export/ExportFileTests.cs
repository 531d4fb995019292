using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Cli.Tests.Export;

public sealed class ExportFileTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void An_interrupted_export_continues_after_its_last_complete_page()
    {
        string path = _scratch.Write("other", "x"u8.ToArray()) + ".jsonl";
        using (var file = new ExportFile(path, "c1", "carts", resumes: false))
        {
            file.Output.Write("first\n"u8);
            file.Save(cursor: 7, keys: 1, failed: 3);
            file.Output.Write("half of the next page"u8);
        }

        File.Exists(path).ShouldBeFalse();
        Should.Throw<UsageException>(() => new ExportFile(path, "c1", "carts", resumes: false)).Message.ShouldContain("--resume");
        Should.Throw<UsageException>(() => new ExportFile(path, "c1", null, resumes: true)).Message.ShouldContain("another --bucket");
        Should.Throw<UsageException>(() => new ExportFile(path, "c2", "carts", resumes: true)).Message.ShouldContain("of cluster c1");
        using (var file = new ExportFile(path, "c1", "carts", resumes: true))
        {
            file.Start.ShouldBe(new ExportPosition("carts", Cursor: 7, Keys: 1, Failed: 3, Bytes: 6, "c1", Version: 2));
            file.Output.Write("second\n"u8);
            file.Complete();
        }

        File.ReadAllText(path).ShouldBe("first\nsecond\n");
        Should.Throw<UsageException>(() => new ExportFile(path, "c1", "carts", resumes: false)).Message.ShouldContain("exists");
    }

    [Theory]
    [InlineData("null")]
    [InlineData("{")]
    [InlineData("""{"Bucket":null,"Cursor":7,"Keys":1,"Failed":0,"Bytes":6,"ClusterId":"c1"}""")]
    public void A_position_that_is_damaged_or_of_an_earlier_release_is_refused(string position)
    {
        string partial = _scratch.Write("old.partial", "first\n"u8.ToArray());
        _scratch.Write("old.position", Encoding.UTF8.GetBytes(position));
        Should.Throw<UsageException>(() => new ExportFile(Path.ChangeExtension(partial, null), "c1", null, resumes: true))
            .Message.ShouldContain("is damaged");
    }

    [Fact]
    public void Only_one_export_at_a_time_has_a_file()
    {
        string path = _scratch.Write("other", "x"u8.ToArray()) + ".jsonl";
        using (ExportFile.Lock(path))
            Should.Throw<UsageException>(() => ExportFile.Lock(path)).Message.ShouldContain("another export");
        ExportFile.Lock(path).Dispose();
        Directory.GetFiles(Path.GetDirectoryName(path)!).ShouldHaveSingleItem();
    }

    [Fact]
    public void A_line_carries_any_bytes()
    {
        byte[][] values = [[], [0xff, 0], Encoding.UTF8.GetBytes("\uFEFFgrüße\r\n\"😀")];
        var key = new EntryKey("b", new byte[] { 0xc3 });
        using var line = new MemoryStream();
        ExportedEntry.Write(line, key, new EntrySnapshot([.. values.Select(value => new Sibling("t", value, null, null, null))], null, null));

        line.ToArray().Count(each => each == '\n').ShouldBe(1);
        KeyValues read = ExportedEntry.Read(line.ToArray());
        read.Key.ShouldBe(key);
        read.Values.Select(value => value.Value.ToArray()).ShouldBe(values);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[]}""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[null]}""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[{}]}""")]
    [InlineData("""{"bucket":null,"key":"k","siblings":[{"value":"v"}]}""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[{"value":"v","ttl":5}]}""")]
    [InlineData("""{"bucket":"b","key":"k","key":"l","siblings":[{"value":"v"}]}""")]
    [InlineData("""{"bucket":"b","key":"k","keyBase64":"AA==","siblings":[{"value":"v"}]}""")]
    [InlineData("""{"bucket":"b","key":"\ud800","siblings":[{"value":"v"}]}""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[{"value":"v"}]} more""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[{"value":"v""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[{"value":"v","expiresAt":"2030-01-01T00:00:00"}]}""")]
    [InlineData("""{"bucket":"b","key":"k","siblings":[{"value":"v","expiresAt":5}]}""")]
    public void A_line_that_is_not_understood_is_refused(string line) =>
        Should.Throw<JsonException>(() => ExportedEntry.Read(Encoding.UTF8.GetBytes(line)));
}
