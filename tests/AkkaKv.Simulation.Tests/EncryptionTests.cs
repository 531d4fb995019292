using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public class EncryptionTests
{
    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Keys_are_rotated_and_retired_under_all_faults(ulong seed)
    {
        RunResult result = SimulationRun.Of(new SimulationOptions(seed, Operations: 100) { Encryption = true });
        result.Violation.ShouldBeNull(result.Options.Command);
        result.Counts[RunCount.RetiredEncryptionKeys].ShouldBePositive();
    }

    [Fact]
    public void An_older_copy_of_a_disk_opens_with_its_retired_keys() =>
        SimulationRun.Of(new SimulationOptions(108) { Encryption = true }).Violation.ShouldBeNull();
}
