using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Tests.Simulation.Clients;
using AkkaKv.Persistence.Tests.Simulation.World;

namespace AkkaKv.Persistence.Tests.Simulation;

/// <summary>Processes with the journal's real sizes on virtual time, for a test that chooses its own calls and faults.</summary>
/// <remarks>A request takes up to 3 ms. The test's code runs on the simulation's thread, and must await only the simulation.</remarks>
internal sealed class Story
{
    private int _processes;

    public Story() => Store = new ModelStore(Time);

    public VirtualTime Time { get; } = new(seed: 1);

    public ModelStore Store { get; }

    public History History { get; } = new();

    public static Task RunAsync(Func<Story, Task> test)
    {
        var story = new Story();
        return story.Time.RunAsync(() => test(story));
    }

    public RecordingClient Start(int skewSeconds = 0) =>
        new(Time, Store, History, new VirtualProcess(Time, $"p{++_processes}") { Skew = TimeSpan.FromSeconds(skewSeconds) }, new LayoutOptions());

    /// <summary>Persists the next event of an entity, with the tag "t".</summary>
    public async Task<Append> PersistAsync(RecordingClient client, string id)
    {
        long next = History.Calls.Count(call => call is Append earlier && earlier.Id == id) + 1;
        Append append = await client.AppendAsync(new Append(id, next, next, ["t"], Previous: 0), bytes: 0);
        append.IsStored.ShouldBeTrue();
        return append;
    }
}
