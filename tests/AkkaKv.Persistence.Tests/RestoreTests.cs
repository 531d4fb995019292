using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Tests.Layouts;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests;

public sealed class RestoreTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task A_restore_stops_a_running_writer_and_a_new_process_continues_from_the_backup(bool hasLayout1)
    {
        using var data = new TempDirectory();
        await using WebApplication app = NodeProgram.Build(data.Of("node"), FreePorts.TakeRow(1), _ => { });
        await app.StartAsync();
        await AkkaKvExtension.Of(app.Services.GetRequiredService<ActorSystem>()).Started;
        var node = app.Services.GetRequiredService<IAkkaKvNode>();
        using var rig = new JournalRig();
        JournalStore running = rig.Open(node, Small);
        var old = new Storage.FirstLayoutWriter(new(node, Bucket, TimeProvider.System, _ => { }), SmallFirst);
        await (hasLayout1 ? FillAsync(old, "a", 30, "x", "t") : FillAsync(running, "a", 30, "x", "t"));

        // A writer migrates the journal, so a backup of layout 1 must precede it.
        Task? writing = hasLayout1 ? null : FillAsync(running, "a", int.MaxValue, "x", "t");
        string backup = (await node.BackupAsync(data.Of("backups"), new BackupOptions { RequireInstant = true })).Folder;
        writing ??= FillAsync(running, "a", int.MaxValue, "x", "t");
        await FillAsync(running, "later", 10, "x", "t");

        (await Should.ThrowAsync<IOException>(() => node.RestoreAsync(backup))).Message.ShouldMatch("has other events.*Nothing was changed");
        (await node.RestoreAsync(backup, new RestoreOptions { DeleteOthers = true })).Failed.ShouldBe(0);

        (await Record.ExceptionAsync(() => writing)).ShouldNotBeNull().Message.ShouldContain("Restart the process");
        await Should.ThrowAsync<AkkaKvException>(() => FillAsync(running, "b", 1));
        JournalStore restarted = rig.Open(node, Small);
        await FillAsync(restarted, "a", 30, "x", "t");
        string[] events = await ReadAsync(restarted, "events/a");
        events.ShouldBe([.. Enumerable.Range(1, Math.Max(60, events.Length)).Select(number => $"a {number} x")]);
        (await ReadAsync(restarted, "tags/t")).ShouldBe(events);
        await app.StopAsync();
    }
}
