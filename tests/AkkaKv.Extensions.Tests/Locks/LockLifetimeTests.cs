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

    [Fact]
    public async Task A_second_process_with_the_same_owner_name_gets_the_lease_only_after_its_release()
    {
        using ActorSystem first = NewSystem(), second = NewSystem();
        (Lease held, Lease wanted) = (LeaseOf(first, "host:1"), LeaseOf(second, "host:1"));
        (await held.Acquire()).ShouldBeTrue();

        (await wanted.Acquire(), held.CheckLease(), wanted.CheckLease()).ShouldBe((false, true, false));
        await wanted.Release();
        (await wanted.Acquire()).ShouldBeFalse();

        await held.Release();
        (await wanted.Acquire()).ShouldBeTrue();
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
