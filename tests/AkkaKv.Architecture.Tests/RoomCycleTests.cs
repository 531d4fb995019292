namespace AkkaKv.Architecture.Tests;

/// <summary>No project has rooms that use each other in a circle: each can be read, tested and moved by itself.</summary>
public sealed class RoomCycleTests
{
    [Theory]
    [MemberData(nameof(ProjectArrowTests.Parts), MemberType = typeof(ProjectArrowTests))]
    public void Rooms_have_no_cycle(string part)
    {
        RoomGraph graph = RoomGraph.Of(SourceTree.AssemblyOf(ProjectArrowTests.ProjectOf(part)), part);
        graph.InCycles.ShouldBeEmpty($"these rooms use each other: {string.Join("; ", graph.Uses())}");
    }
}
