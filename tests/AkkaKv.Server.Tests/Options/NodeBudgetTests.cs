using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Tests.Options;

public class NodeBudgetTests
{
    private static readonly NodeBudget Small = new(MemoryBytes: 384L << 20, Files: 512);
    private static readonly NodeBudget Large = new(MemoryBytes: 64L << 30, Files: 1 << 20);

    [Fact]
    public void A_small_process_keeps_memory_and_descriptors_for_its_own_work()
    {
        long held = Small.RequestBytes + Small.ResponseBytes + Small.StoreBytes + (3 * Small.PeerBytes) + Small.DatabaseHintBytes;
        held.ShouldBeLessThan(Small.MemoryBytes / 2);
        (Small.ClientDescriptorMax, Small.Connections, Small.PeerConnections).ShouldBe((448, 128, 64));
        Small.Refusal.ShouldBeNull();
    }

    [Fact]
    public void Too_few_open_files_are_refused_with_the_number_that_is_needed()
    {
        string refusal = (Small with { Files = 128 }).Refusal!;
        refusal.ShouldContain("at least 192");
        refusal.ShouldContain("may have 128");
        (Small with { Files = NodeBudget.FilesMin }).Connections.ShouldBe(32);
    }

    [Fact]
    public void Clients_operators_and_strangers_together_leave_descriptors_for_the_store()
    {
        const int Operators = 16;
        for (int files = NodeBudget.FilesMin; files < 20_000; files++)
        {
            NodeBudget budget = Small with { Files = files };
            (files - budget.ClientDescriptorMax - Operators - (2 * budget.Handshakes)).ShouldBeGreaterThanOrEqualTo(8, $"{files} files");
        }
    }

    [Fact]
    public void A_large_machine_does_not_raise_the_limits_without_end()
    {
        (Large.RequestBytes, Large.ResponseBytes, Large.ObjectBytes).ShouldBe((64L << 20, 256L << 20, 48 << 20));
        (Large.Requests, Large.Connections, Large.PeerConnections).ShouldBe((1024, 10_000, 1024));
        (Large with { Files = 20_000 }).Connections.ShouldBe(10_000);
        (Large with { MemoryBytes = 256 << 20 }).Connections.ShouldBe(1024);
    }

    [Fact]
    public void The_budget_of_this_process_is_known()
    {
        NodeBudget.OfProcess.MemoryBytes.ShouldBeGreaterThan(0);
        NodeBudget.OfProcess.Files.ShouldBeGreaterThan(0);
        SettingsTable.Format(OptionsReader.Read([], [])).ShouldContain($"auto ({NodeBudget.OfProcess.ResponseBytes})");
    }
}
