using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Extensions.Tests.Support;
using Medallion.Threading;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Extensions.Tests;

[Collection(nameof(ClusterFixture))]
public sealed class RegistrationTests(ClusterFixture cluster)
{
    [Fact]
    public async Task A_lock_in_process_excludes_a_network_client()
    {
        string name = ClusterFixture.NewName();
        await using ServiceProvider first = LocksOf(cluster.Embedded), second = LocksOf(cluster.Client);
        IDistributedLockProvider locks = second.GetRequiredService<IDistributedLockProvider>();
        await using ((await first.GetRequiredService<IStrongBucket>().LockAsync(name, new() { Lease = TimeSpan.FromHours(1) })).Value)
            (await locks.TryAcquireLockAsync(name)).ShouldBeNull();
        await (await locks.TryAcquireLockAsync(name)).ShouldNotBeNull().DisposeAsync();

        static ServiceProvider LocksOf(IAkkaKvClient client) =>
            new ServiceCollection().AddSingleton(client).AddAkkaKvLocks().BuildServiceProvider();
    }

    [Fact]
    public void An_ordinary_bucket_and_a_missing_client_are_explained()
    {
        Should.Throw<ArgumentException>(() => new ServiceCollection().AddAkkaKvCache("cache")).Message.ShouldContain("strong:");
        using ServiceProvider services = new ServiceCollection().AddDistributedMemoryCache().AddAkkaKvCache().BuildServiceProvider();
        Should.Throw<InvalidOperationException>(() => services.GetService<IDistributedCache>()).Message.ShouldContain("AddAkkaKvClient");
    }
}
