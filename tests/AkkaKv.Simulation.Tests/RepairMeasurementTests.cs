using AkkaKv.Simulation.Measuring;

namespace AkkaKv.Simulation.Tests;

/// <summary>
/// The cost of a repair in bytes, which is equal on every machine. The figures for a million keys are in
/// docs/concepts/replication.md.
/// </summary>
public sealed class RepairMeasurementTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData(8)]
    [InlineData(64)]
    public void A_small_difference_transfers_a_small_part_of_the_data(int partitions)
    {
        RepairCost cost = MeasuredCluster.Measure(new RepairMeasurement { Keys = 40_000, Partitions = partitions, Differing = 4 });
        cost.Agree.ShouldBeTrue();
        cost.MovedKeys.ShouldBe(4);
        cost.MovedBytes.ShouldBe(cost.MissingBytes);
        cost.AllBytes.ShouldBeLessThan(cost.DataBytes / 100);
    }

    [Fact]
    public void A_lost_disk_is_refilled_once_although_three_nodes_repair()
    {
        RepairCost cost =
            MeasuredCluster.Measure(new RepairMeasurement { Nodes = 3, Keys = 5_000, Partitions = 8, ValueBytes = 2_000, LostDisk = true });
        cost.Agree.ShouldBeTrue();
        cost.MovedBytes.ShouldBeLessThanOrEqualTo(cost.MissingBytes * 12 / 10);
        cost.AllBytes.ShouldBeLessThanOrEqualTo(cost.MissingBytes * 13 / 10);
    }

    /// <summary>A repair on command reads every record again, so a root may be requested a second and third time until its tree is built.</summary>
    [Fact]
    public void Identical_replicas_cost_only_roots()
    {
        RepairCost cost = MeasuredCluster.Measure(new RepairMeasurement { Keys = 5_000, Partitions = 16, Differing = 0 });
        cost.MovedKeys.ShouldBe(0);
        cost.AgainBytes.ShouldBeLessThan(16 * 3 * 100);
    }
}
