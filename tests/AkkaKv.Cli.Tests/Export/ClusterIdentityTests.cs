using AkkaKv.Cli.Export;
using AkkaKv.Client;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Export;

public sealed class ClusterIdentityTests
{
    [Theory]
    [InlineData("c1", "c1", true)]
    [InlineData("c1", "rebuilt", false)]
    [InlineData(null, null, false)]
    public async Task A_user_who_is_no_operator_resumes_only_in_a_cluster_with_the_same_id(string? id, string? laterId, bool resumes)
    {
        using var node = new FakeNode(request => (request.Path, id) switch
        {
            (not "/cluster/routing", _) => new FakeAnswer(403, []),
            (_, null) => new FakeAnswer(404, []),
            (_, { } known) => FakeAnswer.Json(200, "{}", ("X-AkkaKv-Node", "node-1"), ("X-AkkaKv-Cluster", known)),
        });
        using var client = AkkaKvClient.Connect(node.Url);
        string first = await ClusterIdentity.OfAsync(client, CancellationToken.None);

        id = laterId;

        (await ClusterIdentity.OfAsync(client, CancellationToken.None) == first).ShouldBe(resumes);
    }
}
