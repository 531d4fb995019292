using System.Diagnostics;
using Akka.TestKit.Xunit2;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>
/// A spec in the form of Akka's multi-node specs. Each role is a server process with its own actor system. The spec is their controller:
/// it has the test kit's actor system, causes the faults, and gives each role a probe.
/// </summary>
/// <remarks>
/// Unlike under Akka's multi-node runner, the blocks of <see cref="RunOn"/> run in the controller's process and reach their role through
/// Akka.Remote. So each process is the unchanged server, and a spec can kill it and start it again.
/// </remarks>
public abstract class MultiNodeSpec : TestKit
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly MultiNodeConfig _config;
    private readonly Dictionary<Role, Task> _blocks = [];
    private readonly Stopwatch _watch = Stopwatch.StartNew();

    private protected MultiNodeSpec(MultiNodeConfig config, ITestOutputHelper output)
        : base(config.ControllerHocon, MultiNodeConfig.SystemName) => (_config, Output) = (config, output);

    /// <summary>Not given to the test kit, whose logger would bury the barriers among the events of Akka.Remote.</summary>
    private protected new ITestOutputHelper Output { get; }

    private protected TestConductor TestConductor { get; private set; } = null!;

    private protected Role[] Roles => [.. TestConductor.Roles];

    private protected Role First => Roles[0];

    private protected Role Second => Roles[1];

    private protected Role Third => Roles[2];

    private protected AkkaKvClusterClient Client => TestConductor.Client;

    /// <summary>Starts the roles, runs the steps in order, and ends the processes. A failure contains the output of all servers.</summary>
    private protected async Task RunAsync(params Func<Task>[] steps)
    {
        using var files = new TempDirectory();
        await File.WriteAllTextAsync(files.Of("spec.conf"), $"{MultiNodeConfig.PatientStart}\n{_config.Hocon}");
        await ProcessCluster.RunAsync(Output, Adapt(_config.ShapeWith(files.Of("spec.conf"))), async servers =>
        {
            using TestConductor conductor = TestConductor = new TestConductor(this, servers);
            RunOn(role => role.AwaitActorAsync(role.Region), Roles);
            await EnterBarrierAsync("started");
            foreach (Func<Task> step in steps)
            {
                await step();
                _blocks.ShouldBeEmpty("a step must end with a barrier after its last RunOn");
            }
        });
    }

    /// <summary>Changes the processes before their first start.</summary>
    private protected virtual ClusterShape Adapt(ClusterShape shape) => shape;

    /// <summary>Starts a block for each of the roles, after that role's earlier blocks. Different roles run at the same time.</summary>
    private protected void RunOn(Func<Role, Task> block, params Role[] roles)
    {
        foreach (Role role in roles)
        {
            Task earlier = _blocks.GetValueOrDefault(role, Task.CompletedTask);
            _blocks[role] = Task.Run(async () =>
            {
                await earlier;
                await block(role);
            });
        }
    }

    /// <summary>Waits until every role has finished its blocks. Fails if one of them has failed.</summary>
    private protected async Task EnterBarrierAsync(string name)
    {
        await Task.WhenAll(_blocks.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach ((Role role, Task block) in _blocks)
        {
            if (!block.IsCompletedSuccessfully)
                Output.WriteLine($"{role} failed before the barrier {name}.");
            await block;
        }

        _blocks.Clear();
        Output.WriteLine($"{_watch.Elapsed.TotalSeconds,5:0.0} s  {name}");
    }

    /// <summary>Repeats assertions until they hold. The limit ends the wait for a broken product; it is not a timing assertion.</summary>
    private protected Task EventuallyAsync(Func<Task> assertions) => AwaitAssertAsync(assertions, Wait.Long, PollInterval);

    /// <summary>Makes the controller a member of the servers' Akka cluster.</summary>
    private protected Task<ClusterObserver> JoinClusterAsync(params Role[] seeds) =>
        ClusterObserver.JoinAsync(Sys, TestConductor, _config.Partitions, seeds);

    /// <summary>Writes each key through the cluster client, with its name as the value.</summary>
    private protected async Task PutAllAsync(IEnumerable<EntryKey> keys, RequestOptions options)
    {
        KvWriteResponse[] writes = await Task.WhenAll(
            keys.Select(key => Client.SendAsync(key.Put(key.NameText) with { Options = options }).AsTask()));
        writes.Select(write => write.Error).ShouldAllBe(error => error == null);
    }

    /// <summary>Kills all other roles, so that the values can only come from this role's own replicas.</summary>
    private protected async Task ExpectAloneToHaveAsync(Role survivor, IEnumerable<EntryKey> keys)
    {
        await TestConductor.ExitAsync([.. Roles.Except([survivor])]);
        RunOn(async role =>
        {
            foreach (EntryKey key in keys)
            {
                var get = new KvGet(key) { Options = new RequestOptions(R: 1, Mode: QuorumMode.Strict) };
                (await role.AskAsync<KvGetResponse>(role.Gateway, get)).Values().ShouldBe([key.NameText]);
            }
        }, survivor);
        await EnterBarrierAsync($"{survivor}-served-alone");
    }

    private protected static EntryKey[] KeysOf(string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(number => EntryKey.FromText("specs", $"{prefix}-{number}"))];
}
