using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Extensions.Tests.Support;

/// <summary>A real redis-server, started at its first use.</summary>
public sealed class RedisServer : IAsyncLifetime
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("akkakv-redis-");
    private ChildProcess? _process;
    private int _port;

    public string[] Arguments { get; init; } = [];

    public async Task<string> ConnectionStringAsync()
    {
        if (_process is null)
        {
            _port = FreePorts.Take(1)[0];
            _process = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{_port}", .. Arguments], _data.FullName);
        }

        await _process.WaitForTextAsync("Ready to accept connections");
        return $"127.0.0.1:{_port},connectTimeout=60000,syncTimeout=60000";
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        _data.Delete(recursive: true);
    }
}
