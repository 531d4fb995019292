using Akka.TestKit;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.ClusterClient.Options;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>Starts and kills the processes of a spec's roles.</summary>
internal sealed class TestConductor : IDisposable
{
    private readonly TestKitBase _kit;
    private readonly AkkaKvClient _http;
    private readonly List<Role> _roles = [];
    private AkkaKvClusterClient? _client;

    public TestConductor(TestKitBase kit, ProcessCluster servers)
    {
        (_kit, Servers) = (kit, servers);
        var options = new AkkaKvClientOptions { Endpoints = [servers.Nodes[0].Url], AttemptTimeout = Wait.Long, Deadline = Wait.Long };
        _http = new AkkaKvClient(options, TimeProvider.System, new Random(0));
        _roles.AddRange(servers.Nodes.Select(RoleOf));
    }

    public ProcessCluster Servers { get; }

    public IReadOnlyList<Role> Roles => _roles;

    /// <summary>A cluster client. Each kill replaces it, because a write through a dead contact has an unknown outcome.</summary>
    public AkkaKvClusterClient Client => _client ??= new AkkaKvClusterClient(
        _kit.Sys,
        new AkkaKvClusterClientOptions
        {
            Contacts = [.. Running.Select(role => role.Address.ToString())], Deadline = Wait.Long, AttemptsMax = 100,
        },
        TimeProvider.System);

    private IEnumerable<Role> Running => _roles.Where(role => !role.Process.Life.HasExited);

    /// <summary>Starts a further role, which asks the first one to let it join.</summary>
    public Role Join()
    {
        _roles.Add(RoleOf(Servers.Join(at: Running.First().Process)));
        return _roles[^1];
    }

    /// <summary>Kills processes without warning, and waits until the stores of the others have noticed.</summary>
    public async Task ExitAsync(params Role[] roles)
    {
        _client?.Dispose();
        _client = null;
        await Task.WhenAll(roles.Select(role => role.Process.KillAsync()));
        await AwaitReachableAsync();
    }

    /// <summary>Starts a killed process with its data and its ports, and waits until its store and its gateway serve.</summary>
    public async Task RestartAsync(Role role)
    {
        await role.Process.RestartAsync();
        await AwaitReachableAsync();
        await role.AwaitActorAsync(role.Gateway);
    }

    public void Dispose()
    {
        _client?.Dispose();
        _http.Dispose();
    }

    private Task AwaitReachableAsync() =>
        Task.WhenAll(Running.Select(role => ProcessCluster.WaitReachableAsync(role.Process, Running.Count())));

    private Role RoleOf(NodeProcess process) => new(process, _kit.CreateTestProbe(process.Name), _http.DiagnosticsOf(process.Url));
}
