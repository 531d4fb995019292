using System.IO.Compression;
using System.Text;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Load;

/// <summary>A file is loaded as it was meant, or refused with a reason before anything is sent; never a success that read nothing.</summary>
public sealed class ForeignInputTests : IDisposable
{
    private readonly FakeStore _store = new();
    private readonly ScratchDirectory _scratch = new();

    public void Dispose()
    {
        _store.Dispose();
        _scratch.Dispose();
    }

    public static TheoryData<string, byte[], string> Refused() => new()
    {
        { "a.jsonl", [], "is empty" },
        { "a.jsonl", "\n  \n"u8.ToArray(), "is empty" },
        { "a.csv", [], "is empty" },
        { "a.csv", [0xEF, 0xBB, 0xBF], "is empty" },
        { "a.csv", Encoding.Latin1.GetBytes("id,größe\n1,a\n"), "--encoding windows-1252" },
        { "a.csv", Encoding.Latin1.GetBytes("id,x\n1,é\n"), "--encoding windows-1252" },
        { "a.csv", [0xFF, 0xFE, 0, 0xDC, 0x41, 0], "not valid in its encoding" },
        { "a.csv", Encoding.Unicode.GetBytes("id,x\n1,a\n"), "--encoding utf-16" },
        { "a.csv", "id:x\n1:a\n"u8.ToArray(), "--separator" },
        { "a.csv", "a;b\n1;2\n"u8.ToArray(), "Its fields are a, b" },
        { "a.csv", "ID,Id\n1,2\n"u8.ToArray(), "Its fields are ID, Id" },
        { "a.csv", "column,type\nid,int\nx,text\n"u8.ToArray(), "--header-line 2" },
        { "a.xlsx", [0x50, 0x4B, 3, 4, 20, 0], "workbook" },
        { "a.json", "[]"u8.ToArray(), "is empty" },
        { "a.json", "[\n"u8.ToArray(), "cut off" },
        { "a.jsonl", Compressed("{\"id\":1}\n"), "compressed" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task A_file_that_is_not_understood_is_refused(string name, byte[] content, string reason)
    {
        string file = _scratch.Write(name, content);

        var load = await CliRun.AgainstAsync(_store, "load", file, "--key", "id");

        load.Code.ShouldBe(ExitCode.Usage, load.Out);
        load.Error.ShouldContain(reason);
        _store.KeyCount.ShouldBe(0);
        File.Exists(file + ".failed.jsonl").ShouldBeFalse();
    }

    [Theory]
    [InlineData("id,x\r1,a\r2,b\r")]
    [InlineData("\uFEFFid,x\r\n1,a\r\n2,b")]
    [InlineData("id;x\n1;a\n2;b")]
    [InlineData("sep=;\n\"id\";\"x\"\n1;a\n2;b")]
    [InlineData("id|x\n1|a\n2|b")]
    [InlineData("id , \"x\" \n 1, a \n2 , \"b\" ")]
    [InlineData(",ID,x,,\n,1,a,,\n,,,,\n,\n  \n,2,b")]
    [InlineData("The \"best\", by id;\n;\nid;x\n1;a\n2;b")]
    [InlineData("Made,today\nid,x\n1,a\n2,b", "utf-8", "--header-line=2")]
    [InlineData("id:x\n1:a\n2:b", "utf-8", "--separator=:")]
    [InlineData("Größen\nid,x\n1,a\n2,b", "latin1", "--encoding=windows-1252")]
    [InlineData("\uFEFFid\tx\r\n1\ta\r\n2\tb\r\n", "utf-16")]
    [InlineData("id,x\n1,a\n2,b", "utf-32", "--encoding=utf-32")]
    [InlineData("\uFEFF{'id':'1','x':'a'}\r{'id':'2','x':'b'}\r", "utf-16BE")]
    [InlineData("{'id':'1','x':'a'}\n\uFEFF{'id':'2','x':'b'}")]
    [InlineData("[\n  {'id':'1','x':'a'},\n  {'id':'2','x':'b'}\n]\n")]
    public async Task A_file_as_people_save_it_loads_like_a_clean_one(string text, string encoding = "utf-8", string option = "--blind")
    {
        string file = _scratch.Write("a.txt", Encoding.GetEncoding(encoding).GetBytes(text.Replace('\'', '"')));

        var load = await CliRun.AgainstAsync(_store, "load", file, "--key", "id", option);

        load.Code.ShouldBe(ExitCode.Ok, load.Error);
        _store.Texts("/kv/default/1").ShouldBe(["{\"id\":\"1\",\"x\":\"a\"}"]);
        _store.Texts("/kv/default/2").ShouldBe(["{\"id\":\"2\",\"x\":\"b\"}"]);
    }

    private static byte[] Compressed(string text)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(text));
        return bytes.ToArray();
    }
}
