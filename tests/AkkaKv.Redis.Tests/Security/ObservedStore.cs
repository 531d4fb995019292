using System.Collections.Concurrent;
using System.Reflection;
using AkkaKv.Api;
using AkkaKv.Node.Runtime;
using AkkaKv.Serving;
using AkkaKv.Testing;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>A real node in memory, alone in its cluster. A test can see and delay the calls that a facade makes to it.</summary>
internal sealed class ObservedStore : IAsyncDisposable
{
    private readonly TestStore _cluster;

    private ObservedStore(TestStore cluster)
    {
        _cluster = cluster;
        var commands = new ObservedCommands(Node.Peers.Commands, Note);
        Peers = Spy.Of<IFacadeHost>((method, arguments) => method.Name == "get_Commands" ? commands : method.Invoke(Node.Peers, arguments));
    }

    public KvNode Node => _cluster.Nodes[0].Current;

    public IFacadeHost Peers { get; }

    /// <summary>Those that reach the node's actors.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    /// <summary>Gets the name of each such call. One that reads or runs commands waits for its result.</summary>
    public Func<string, Task> Before { get; set; } = static _ => Task.CompletedTask;

    public static async Task<ObservedStore> StartAsync(params (string Name, string Value)[] settings)
    {
        var options = new TestStoreOptions { Nodes = 1, Settings = { ["Limits:ValueBytesMax"] = $"{1 << 20}" } };
        foreach ((string name, string value) in settings)
            options.Settings[name] = value;
        return new(await TestStore.StartAsync(options));
    }

    /// <param name="replaced">The results of some methods, by their names.</param>
    public IAkkaKvNode ApiWith(Dictionary<string, Func<object?[]?, object?>> replaced) => Spy.Of<IAkkaKvNode>((method, arguments) =>
        replaced.TryGetValue(method.Name, out var result) ? result(arguments) : Call(method, arguments));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task Note(string call)
    {
        Calls.Enqueue(call);
        return Before(call);
    }

    private object? Call(MethodInfo method, object?[]? arguments)
    {
        Task before = method.Name == "get_Limits" ? Task.CompletedTask : Note(method.Name);
        return method.Name == nameof(IKeyValueStore.GetAsync) ? Spy.ResultOf(GetAsync()) : Invoke();

        async ValueTask<KvResult<EntrySnapshot>> GetAsync()
        {
            await before;
            return await (ValueTask<KvResult<EntrySnapshot>>)Invoke()!;
        }

        object? Invoke() => method.Invoke(Node, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
    }
}
