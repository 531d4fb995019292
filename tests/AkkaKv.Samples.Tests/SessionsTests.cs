using System.Net;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Mvc.Testing.Handlers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Sessions;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class SessionsTests(SharedCluster cluster)
{
    private readonly CookieContainer _cookies = new();

    [Fact]
    public async Task A_session_continues_on_each_of_three_web_nodes_and_outlives_them()
    {
        await using (SampleHost<ViewedProducts> first = WebNode(), second = WebNode(), third = WebNode())
        {
            (await ViewAsync(first, "tea")).ShouldBe(["tea"]);
            (await ViewAsync(second, "milk")).ShouldBe(["milk", "tea"]);
            (await ViewAsync(third, "eggs")).ShouldBe(["eggs", "milk", "tea"]);
            (await ViewAsync(first, "tea")).ShouldBe(["tea", "eggs", "milk"]);
        }

        await using SampleHost<ViewedProducts> later = WebNode();
        (await ViewAsync(later, "jam")).ShouldBe(["jam", "tea", "eggs", "milk"]);
        (await later.CreateClient().GetStringAsync("/viewed")).ShouldBe("[]", "another visitor has another session");
        later.Services.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository
            .ShouldNotBeNull("by default the nodes of one machine would share their keys as files").GetAllElements().ShouldNotBeEmpty();
    }

    private SampleHost<ViewedProducts> WebNode() => cluster.Host<ViewedProducts>();

    private Task<string[]> ViewAsync(SampleHost<ViewedProducts> node, string product) =>
        node.CreateDefaultClient(new CookieContainerHandler(_cookies)).PostAsync($"/viewed/{product}", null).ReadAsync<string[]>();
}
