using Akka.Cluster;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Tests.Members;

public sealed class MemberNamesTests
{
    [Fact]
    public void Restarts_leave_a_limited_number_of_names_and_the_last_removed_member_keeps_its_own()
    {
        var names = new MemberNames();
        var address = new Akka.Actor.Address("akka.tcp", "system", "host", 1);
        UniqueAddress[] all = [.. Enumerable.Range(0, MemberNames.FormerMax + 100).Select(uid => new UniqueAddress(address, uid))];

        foreach (UniqueAddress started in all[..^1])
            names.Add(started, new NodeId($"node-{started.Uid}"), present: [all[0], started]);
        names.Add(all[^1], new NodeId("last"), present: [all[^1]]);

        all.Count(member => names.Find(member) is not null).ShouldBe(MemberNames.FormerMax + 1);
        names.Find(all[0]).ShouldBe(new NodeId("node-0"));
    }
}
