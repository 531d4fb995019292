using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Coordination;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Coordination;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Locks;
using Medallion.Threading;

namespace AkkaKv.Extensions.Tests.Locks;

[Collection(nameof(ClusterFixture))]
public sealed class LockLifetimeTests(ClusterFixture cluster)
{
    private readonly string _name = ClusterFixture.NewName();
    private readonly AkkaKvLockProvider _locks =
        new(cluster.Client.StrongBucket(StrongBuckets.Locks), new LockOptions { Lease = TimeSpan.FromHours(1) });

    [Fact]
    public async Task A_collected_handle_releases_its_lock_and_a_kept_one_does_not()
    {
        await using IDistributedSynchronizationHandle kept = await _locks.AcquireLockAsync(_name + "-kept");
        Abandon();

        await Wait.UntilAsync("the lock is free", () =>
        {
            GC.Collect();
            return IsFreeAsync(_name);
        });

        (await IsFreeAsync(_name + "-kept")).ShouldBeFalse();
    }

    [Fact]
    public async Task Any_text_names_its_own_lock()
    {
        foreach (string name in new[] { "", "\ud800", new string('ü', 5000) })
        {
            await using IDistributedSynchronizationHandle held = await _locks.AcquireLockAsync(name);
            (await IsFreeAsync(name), await IsFreeAsync(name + _name)).ShouldBe((false, true));
        }

        _locks.CreateLock(new string('a', 1024)).Name.Length.ShouldBe(1024);
    }

    [Fact]
    public async Task A_lease_that_is_released_in_PostStop_is_free_after_the_termination()
    {
        for (int round = 0; round < 10; round++)
        {
            using ActorSystem system = NewSystem();
            Lease lease = LeaseOf(system, "a");
            (await lease.Acquire()).ShouldBeTrue();
            await system.ActorOf(Props.Create(() => new Holder(lease))).Ask<ActorIdentity>(new Identify(0), Wait.Long);

            await system.Terminate();

            (await IsFreeAsync(_name)).ShouldBeTrue($"round {round}");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    public async Task Only_a_restarted_owner_takes_over_its_lease(int length)
    {
        string host = new('h', length);
        using ActorSystem first = NewSystem(), second = NewSystem(), patient = NewSystem("reclaim-own-lease = off");
        (await LeaseOf(first, host + ":1").Acquire()).ShouldBeTrue();
        await first.Terminate();

        (await LeaseOf(second, host).Acquire(), await LeaseOf(second, host + ":2").Acquire()).ShouldBe((false, false));
        (await LeaseOf(patient, host + ":1").Acquire(), await LeaseOf(second, host + ":1").Acquire()).ShouldBe((false, true));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Abandon() => _locks.AcquireLock(_name);

    private async Task<bool> IsFreeAsync(string name)
    {
        await using IDistributedSynchronizationHandle? handle = await _locks.TryAcquireLockAsync(name);
        return handle is not null;
    }

    private ActorSystem NewSystem(string setting = "") => ActorSystem.Create("leases", AkkaKvLease.ConfigOf(cluster.Urls)
        .WithFallback($"akka.loglevel = off\n{AkkaKvLease.ConfigPath} {{\nlease-operation-timeout = 30s\n{setting}\n}}"));

    private Lease LeaseOf(ActorSystem system, string owner) => LeaseProvider.Get(system).GetLease(_name, AkkaKvLease.ConfigPath, owner);

    private sealed class Holder(Lease lease) : ReceiveActor
    {
        protected override void PostStop() => _ = lease.Release();
    }
}
