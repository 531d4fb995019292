using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Node.Members;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Server.Tests.Launch;

public sealed class AuditedAdminTests
{
    [Fact]
    public async Task A_change_that_a_node_retries_is_audited_at_its_first_failure_and_at_its_success()
    {
        using TestAccess test = await TestAccess.StartAsync();
        test.Events.Clear();
        var node = new FakeAkkaKv { Access = test.Access, Order = _ => new KvError(KvErrorCode.NotEnoughReplicas, "No majority.") };
        var admin = new AuditedAdmin(node, "cause");
        var leave = new ClusterChange(ChangeKind.Leave, "b", Dead: true);

        for (int attempt = 0; attempt < 3; attempt++)
        {
            (await admin.StageAsync(leave)).IsSuccess.ShouldBeFalse();
            await admin.UnstageAsync("c");
        }

        node.Order = order => new ChangeReceipt(order, 8);
        await admin.StageAsync(leave);
        await admin.UnstageAsync("b");
        await admin.CommitAsync(7);

        test.Events.Select(entry => entry.Detail).ShouldBe(
        [
            "stage leave of b (dead); not confirmed", "unstage c; not confirmed",
            "stage leave of b (dead); done", "unstage b; done", "commit plan 7; done",
        ]);
        test.Events.ShouldAllBe(entry => entry.IsAdministrative && entry.Source.Protocol == "node" && entry.Action == "cause");
    }

    [Fact]
    public async Task The_audit_of_a_join_has_the_address_of_the_new_member()
    {
        using TestAccess test = await TestAccess.StartAsync();
        test.Events.Clear();
        var node = new FakeAkkaKv { Access = test.Access, Order = order => new ChangeReceipt(order, 8) };

        await new AuditedAdmin(node, "cause").StageAsync(new ClusterChange(ChangeKind.Join, "d", new ClusterMember("d", "10.0.0.4:7101")));

        test.Events.ShouldHaveSingleItem().Detail.ShouldContain("10.0.0.4:7101");
    }
}
