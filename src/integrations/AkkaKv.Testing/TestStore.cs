using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;

namespace AkkaKv.Testing;

/// <summary>A cluster of real nodes with their network and their files in memory. See docs/using/testing.md.</summary>
/// <remarks>Its clients are safe for concurrent use. Await each cut, heal, stop or restart before the next one.</remarks>
public sealed class TestStore : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan SettleMax = TimeSpan.FromSeconds(30);

    private readonly TestNode[] _nodes;
    private readonly NodeLifecycle _contact;
    private int _cuts;
    private bool _isDisposed;

    private TestStore(TestStoreOptions options)
    {
        Settings = TestPlans.SettingsOf(options);
        _nodes = [.. TestPlans.Of(Settings, options).Select(plan => new TestNode(plan, options.Deadline))];
        _contact = NodeLifecycle.Of(_nodes[0].Current);
        Client = InProcessNode.ClientOf(_contact, options.Deadline);
    }

    /// <summary>A client that uses the first of the running nodes that reach the most others.</summary>
    public IAkkaKvClient Client { get; }

    /// <summary>The nodes, running or not.</summary>
    public IReadOnlyList<TestNode> Nodes => _nodes;

    /// <summary>Those of the first node.</summary>
    internal NodeSettings Settings { get; }

    /// <summary>Starts an empty cluster, and completes when it serves.</summary>
    /// <exception cref="Node.Hosting.AkkaKvConfigurationException">A setting is invalid.</exception>
    public static async Task<TestStore> StartAsync(TestStoreOptions? options = null)
    {
        options ??= new TestStoreOptions();
        ArgumentNullException.ThrowIfNull(options.Clock);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Nodes, TestStoreOptions.NodesMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Deadline, TimeSpan.Zero);
        var store = new TestStore(options);
        try
        {
            store.Link();
            Array.ForEach(store._nodes, static node => node.Current.Start());
            await store.UntilAllAsync("start", static async node => (await node.Api.HealthAsync()).Value is { Ready: true, Warnings: [] });
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    /// <summary>Separates these nodes from all others. They still reach each other. Completes when all nodes have noticed.</summary>
    public Task CutAsync(params TestNode[] nodes)
    {
        Require(nodes);
        _cuts++;
        Array.ForEach(nodes, node => node.Side = _cuts);
        return SettleAsync();
    }

    /// <summary>Separates a datacenter from the others, as <see cref="CutAsync"/> does with its nodes.</summary>
    public Task CutDatacenterAsync(string name) => Array.FindAll(_nodes, node => node.Datacenter == name) is { Length: > 0 } nodes
        ? CutAsync(nodes)
        : throw new ArgumentException($"No node is in the datacenter {name}. See {nameof(TestStoreOptions.Datacenters)}.", nameof(name));

    /// <summary>Ends all cuts. If all nodes run, it completes when each replica has the writes that it has missed.</summary>
    public Task HealAsync() => CutAsync(_nodes);

    /// <summary>Stops a node as a crash does. It keeps its data.</summary>
    public async Task StopAsync(TestNode node)
    {
        Require(node);
        Link(without: node);
        await node.Current.DisposeAsync();
        await SettleAsync();
    }

    /// <summary>Starts a node with its data, after stopping it if it runs. It completes as <see cref="HealAsync"/> does.</summary>
    public async Task RestartAsync(TestNode node)
    {
        await StopAsync(node);
        node.Reopen();
        node.Current.Start();
        await SettleAsync();
    }

    /// <summary>Stops all nodes.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        foreach (TestNode node in _nodes)
            await node.Current.DisposeAsync();
    }

    /// <summary>Stops all nodes.</summary>
    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    private void Require(params TestNode[] nodes)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (nodes.Except(_nodes).Any())
            throw new ArgumentException($"A node must be one of this store's {nameof(Nodes)}.", nameof(nodes));
    }

    // All links change before a node learns of one, so that the response to its first message is not lost.
    private void Link(TestNode? without = null)
    {
        TestNode[] running = Array.FindAll(_nodes, node => node.IsRunning && node != without);
        List<Action> reports = [];
        foreach (TestNode node in _nodes)
        {
            foreach (TestNode peer in _nodes.Where(peer => peer != node))
            {
                bool isOpen = running.Contains(node) && running.Contains(peer) && node.Side == peer.Side;
                if (node.SetLink(peer.Current, isOpen))
                    reports.Add(() => node.Current.Host.ReportLink(peer.Current.Self, isOpen));
            }
        }

        reports.ForEach(static report => report());
        if (running.MaxBy(static node => node.Links) is { } best)
            _contact.Open(best.Current);
    }

    private async Task SettleAsync()
    {
        Link();
        await UntilAllAsync("notice the change of its links", static node => node.KnowsLinksAsync());
        if (Array.Exists(_nodes, node => node.Links < _nodes.Length - 1))
            return;
        await UntilAllAsync("begin its repair", static async node => (await node.Api.StartRepairAsync()).IsSuccess);
        await UntilAllAsync("end its repair", static async node => (await node.Api.RepairAsync()).Value.State == RepairState.Done);
    }

    private Task UntilAllAsync(string step, Func<TestNode, Task<bool>> holds) =>
        Task.WhenAll(_nodes.Select(node => Task.Run(() => UntilAsync(node, step, holds))));

    private static async Task UntilAsync(TestNode node, string step, Func<TestNode, Task<bool>> holds)
    {
        for (long began = Stopwatch.GetTimestamp(); node.IsRunning && !await holds(node); await Task.Delay(1))
        {
            if (Stopwatch.GetElapsedTime(began) > SettleMax)
            {
                NodeHealth health = (await node.Api.HealthAsync()).Value;
                throw new TimeoutException($"{node.Name} did not {step}. {string.Join(' ', health.Reasons.Concat(health.Warnings))}");
            }
        }

        if (!node.IsRunning && await node.Current.Stopped is { } failure)
            throw new InvalidOperationException($"{node.Name} has stopped: {failure}", failure.Cause);
    }
}
