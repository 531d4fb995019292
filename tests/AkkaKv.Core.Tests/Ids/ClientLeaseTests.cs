using AkkaKv.Core.Ids;
using AkkaKv.Ids;

namespace AkkaKv.Core.Tests.Ids;

public sealed class ClientLeaseTests
{
    private static readonly Guid Ann = new("11111111-1111-1111-1111-111111111111");
    private static readonly Guid Bob = new("22222222-2222-2222-2222-222222222222");
    private static readonly int Seeds = int.TryParse(Environment.GetEnvironmentVariable("CLIENT_LEASE_SEEDS"), out int many) ? many : 300;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Under_random_faults_no_two_clients_make_the_same_id(bool losesTable)
    {
        long ids = 0;
        for (ulong seed = 1; seed <= (ulong)Seeds; seed++)
        {
            ClientLeaseWorld world = new ClientLeaseWorld(seed, losesTable, ClientLeaseMutant.None).Run();
            world.Duplicates.ShouldBe(0, $"seed {seed}");
            ids += world.Ids;
        }

        ids.ShouldBeGreaterThan(Seeds * 50);
    }

    [Theory]
    [InlineData(ClientLeaseMutant.WriteWithoutVersionCheck)]
    [InlineData(ClientLeaseMutant.ReleaseForgetsLastId)]
    [InlineData(ClientLeaseMutant.HolderReusedAfterRelease)]
    [InlineData(ClientLeaseMutant.LostTableStartsEmpty)]
    public void The_same_seeds_find_a_deliberate_fault(ClientLeaseMutant mutant) => Enumerable.Range(1, Seeds)
        .Any(seed => new ClientLeaseWorld((ulong)seed, mutant == ClientLeaseMutant.LostTableStartsEmpty, mutant).Run().Duplicates > 0)
        .ShouldBeTrue();

    [Fact]
    public void The_number_of_a_crashed_client_is_free_when_both_clocks_have_passed_its_lease()
    {
        ClientLeaseTable table = LeasedToAnn();
        table.Lease(Bob, 110, 111, 10).ShouldBeNull();
        table.Lease(Bob, 111, 110, 10).ShouldBeNull();
        table.Lease(Bob, 111, 111, 10).ShouldBe(new WorkerGrant(7, 110, 121, 0));
        table.Lease(Ann, 105, 105, 10).ShouldBeNull();
        table.Release(Ann, 0).ShouldBeFalse();
    }

    [Fact]
    public void A_late_request_does_not_shorten_a_lease() => LeasedToAnn().Lease(Ann, 50, 50, 10).ShouldBe(new WorkerGrant(7, 99, 110, 0));

    [Theory]
    [InlineData(103, 103)]
    [InlineData(long.MinValue, 99)]
    [InlineData(long.MaxValue, 110)]
    public void A_release_changes_only_the_holders_own_range(long lastMillis, long end)
    {
        ClientLeaseTable table = LeasedToAnn();
        table.Release(Ann, lastMillis).ShouldBeTrue();
        table.Lease(Bob, end, end, 10).ShouldBeNull();
        table.Lease(Bob, end + 1, end + 1, 10).ShouldNotBeNull();
    }

    [Fact]
    public void The_bytes_stay_the_same_and_others_are_refused()
    {
        byte[] bytes = Convert.FromHexString($"010007{Ann:N}636e");
        LeasedToAnn().Encode().ToArray().ShouldBe(bytes);
        ClientLeaseTable.Decode(bytes).ShouldNotBeNull().Release(Ann, 0).ShouldBeTrue();
        ClientLeaseTable.Decode(bytes.AsMemory(0, 10)).ShouldBeNull();
        ClientLeaseTable.Decode((byte[])[2, 0]).ShouldBeNull();
    }

    private static ClientLeaseTable LeasedToAnn()
    {
        var table = new ClientLeaseTable();
        table.Include(7, 0);
        table.Lease(Ann, 100, 100, 10);
        return table;
    }
}
