using System.Text.Json.Nodes;
using AkkaKv.Api.Security;
using AkkaKv.Security.Audit;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Security.Tests.Audit;

public sealed class AuditLogTests : IDisposable
{
    private static readonly AuditEvent Change = new(TestAccess.Source, "ann", "set-user", "two\nlines") { IsAdministrative = true };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkakv-audit-");

    private string LogFile => Path.Combine(_folder.FullName, "audit.log");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_flood_of_refusals_is_counted_and_pushes_out_no_change()
    {
        var log = new AuditLog(LogFile, TimeProvider.System);
        for (int refusal = 0; refusal < AuditFile.QueuedMax + 5; refusal++)
            log.Add(Change with { IsRefusal = true });
        log.Add(Change with { IsAdministrative = false });
        log.Add(Change);
        log.Flush().ShouldBeNull();
        (log.Refusals["test"], log.Dropped).ShouldBe((AuditFile.QueuedMax + 5, 5));
        File.ReadAllLines(LogFile + ".refused").Length.ShouldBe(AuditFile.QueuedMax);
        $"{JsonNode.Parse(File.ReadAllLines(LogFile).Single())!["detail"]}".ShouldBe(Change.Detail);
        if (!OperatingSystem.IsWindows())
            File.GetUnixFileMode(LogFile).ShouldBe(PrivateFile.Mode);
    }

    [Fact]
    public void Events_wait_while_their_file_cannot_be_written()
    {
        var log = new AuditLog(LogFile, TimeProvider.System);
        _folder.Delete();
        log.Add(Change);
        log.Flush().ShouldNotBeNull().ShouldContain(LogFile);
        _folder.Create();
        log.Flush().ShouldBeNull();
        File.ReadAllLines(LogFile).ShouldHaveSingleItem();
    }

    [Fact]
    public void A_full_file_replaces_the_one_before_it()
    {
        var file = new AuditFile(LogFile, bytesMax: 4);
        for (int line = 1; line <= 5; line++)
        {
            file.TryAdd($"{line}");
            file.Flush();
        }

        (File.ReadAllText(LogFile + ".1"), File.ReadAllText(LogFile)).ShouldBe(("3\n4\n", "5\n"));
    }
}
