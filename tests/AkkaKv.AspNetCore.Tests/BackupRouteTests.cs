namespace AkkaKv.AspNetCore.Tests;

public sealed class BackupRouteTests
{
    [Theory]
    [InlineData("/cluster/keys?cursor=12", 400, "invalid-query")]
    [InlineData("/cluster/keys?cursor=", 400, "invalid-query")]
    [InlineData("/cluster/keys?prefix=a", 400, "invalid-query")]
    [InlineData("/cluster/checkpoints/1/manifest/0", 404, "no-checkpoint")]
    public async Task A_request_that_is_not_understood_is_refused(string target, int status, string problem)
    {
        await using var server = await TestServer.StartAsync();
        await (await server.GetAsync(target)).ProblemAsync(status, problem);
    }
}
