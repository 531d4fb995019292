using AkkaKv.Storage.Disk;
using AkkaKv.Tests;

namespace AkkaKv.Storage.Tests.Disk;

public class SpareDescriptorTests
{
    private const int ProcessTableFull = 24;

    [FactExcept(Systems.Windows, "it has no limit of descriptors")]
    public void A_file_is_opened_with_a_spare_descriptor_while_there_is_no_other()
    {
        var spares = new SpareDescriptors();
        int before = spares.Left;
        int leftDuringCall = 0;
        spares.Run(() =>
        {
            leftDuringCall = spares.Left;
            return leftDuringCall > before - 2 ? throw new IOException("Too many open files", ProcessTableFull) : 1;
        }).ShouldBe(1);
        leftDuringCall.ShouldBe(before - 2);
        spares.Left.ShouldBe(before, "they are taken again once there are descriptors");
    }

    [FactExcept(Systems.Windows, "it has no limit of descriptors")]
    public void A_shortage_that_lasts_is_reported_and_other_failures_are_not_tried_again()
    {
        var spares = new SpareDescriptors();
        int calls = 0;
        Should.Throw<IOException>(() => spares.Run<int>(() => throw new IOException($"Too many open files {++calls}", ProcessTableFull)));
        calls.ShouldBeGreaterThan(1);
        calls = 0;
        Should.Throw<IOException>(() => spares.Run<int>(() => throw new IOException($"Input/output error {++calls}", 5)));
        calls.ShouldBe(1);
    }
}
