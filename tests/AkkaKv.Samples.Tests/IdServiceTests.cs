using System.Net;
using IdService;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class IdServiceTests(SharedCluster cluster)
{
    [Fact]
    public async Task Two_processes_make_unique_ordered_ids_with_their_own_worker_numbers()
    {
        await using SampleHost<IdOrigin> first = cluster.Host<IdOrigin>(), second = cluster.Host<IdOrigin>();
        HttpClient[] services = [first.CreateClient(), second.CreateClient()];

        string[][] batches = await Task.WhenAll(
            Enumerable.Range(0, 10).Select(index => services[index % 2].PostAsync("/ids?count=1000", null).ReadAsync<string[]>()));

        batches.SelectMany(ids => ids).Distinct().Count().ShouldBe(10_000);
        foreach (string[] ids in batches)
            ids.Select(long.Parse).ShouldBeInOrder();
        IdOrigin[] origins = await Task.WhenAll(batches.Select(ids => services[0].GetAsync($"/ids/{ids[0]}").ReadAsync<IdOrigin>()));
        origins.DistinctBy(origin => (origin.Datacenter, origin.Machine)).Count().ShouldBe(2);
        (await services[0].PostAsync("/ids?count=1001", null)).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
    }
}
