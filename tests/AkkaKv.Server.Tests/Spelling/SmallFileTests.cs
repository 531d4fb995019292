using AkkaKv.Api.Spelling;
using AkkaKv.Client.Sending;
using AkkaKv.Node.Settings;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Server.Tests.Spelling;

public sealed class SmallFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    [Fact]
    public void A_file_over_the_limit_is_refused()
    {
        File.WriteAllText(_path, "{}".PadRight(SmallFile.BytesMax));
        TlsFiles.ReadText(_path)!.Length.ShouldBe(SmallFile.BytesMax);

        File.AppendAllText(_path, " ");

        Should.Throw<ArgumentException>(() => TlsFiles.Read(new() { AuthorityFile = _path })).Message.ShouldContain("at most");
        Should.Throw<CertificateException>(() => PemFile.Read(_path)).Message.ShouldContain("at most");
        List<string> errors = [];
        SettingsSources.File(_path, errors);
        errors.ShouldHaveSingleItem().ShouldContain("at most");
    }

    [Fact]
    public void Only_a_PEM_file_may_have_bytes_that_are_not_UTF8()
    {
        File.WriteAllBytes(_path, [.. "caf"u8, 0xE9]);

        Should.Throw<ArgumentException>(() => TlsFiles.ReadText(_path)).Message.ShouldContain("byte 3");
        TlsFiles.Read(new() { AuthorityFile = _path }).Authorities.ShouldBe("café");
    }

    public void Dispose() => File.Delete(_path);
}
