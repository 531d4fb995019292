using AkkaKv.Node.Services;

namespace AkkaKv.Node.Tests.Services;

public sealed class ReadLoopsTests
{
    [Fact]
    public void Reads_fill_one_loop_after_the_other_and_then_spread_evenly()
    {
        const int half = ReadLoops.KeysOfBusyLoop / 2;
        var loops = new ReadLoops(3);

        Enumerable.Range(0, 9).Select(_ => loops.Enter(half)).ToArray().ShouldBe([0, 0, 1, 1, 2, 2, 0, 1, 2]);
        loops.Leave(1, half);

        loops.Enter(half).ShouldBe(1);
    }
}
