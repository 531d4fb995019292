using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Persistence.Sql.Tests.Support;

/// <summary>A PostgreSQL server of a test, started from the programs on the machine, with its own data at a free port.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    // The server refuses to run as root.
    private const string Unprivileged = "postgres";

    private const string DebianVersions = "/usr/lib/postgresql";
    private const int FastShutdown = 2;

    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-postgres-").FullName;
    private readonly int _port = FreePorts.Take(1)[0];
    private ChildProcess? _server;

    private PostgresServer()
    {
    }

    public string ConnectionString => $"Host=127.0.0.1;Port={_port};Database=postgres;Username=akkakv;Timeout=2;Command Timeout=5";

    public static async Task<PostgresServer> StartAsync()
    {
        string initdb = Find("initdb");
        var server = new PostgresServer();
        if (Environment.IsPrivilegedProcess)
            await RunAsync(["chown", Unprivileged, server._directory]);
        await RunAsync(AsOther([initdb, "--pgdata", server._directory, "--username", "akkakv", "--auth", "trust", "--no-sync"]));
        await server.StartAgainAsync();
        return server;
    }

    /// <summary>Starts the server on its existing data.</summary>
    public async Task StartAgainAsync()
    {
        string port = _port.ToString(System.Globalization.CultureInfo.InvariantCulture);
        _server = ChildProcess.Start(
            AsOther([Find("postgres"), "-D", _directory, "-k", _directory, "-h", "127.0.0.1", "-p", port]), _directory);
        await _server.WaitForTextAsync("database system is ready to accept connections");
    }

    /// <summary>Stops the server, which closes all connections.</summary>
    public async Task StopAsync()
    {
        _server!.Signal(FastShutdown);
        await _server.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static string[] AsOther(string[] command) =>
        Environment.IsPrivilegedProcess ? ["setpriv", $"--reuid={Unprivileged}", "--clear-groups", "--", .. command] : command;

    private static async Task RunAsync(string[] command)
    {
        var (code, text) = await ChildProcess.RunAsync(command, Path.GetTempPath());
        code.ShouldBe(0, text);
    }

    // Debian keeps the programs of the server off the path.
    private static string Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Concat(Directory.Exists(DebianVersions) ? Directory.GetDirectories(DebianVersions).Select(version => $"{version}/bin") : [])
        .Select(directory => Path.Combine(directory, program))
        .FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException($"{program} is not on the path or in {DebianVersions}. Install PostgreSQL, as .ci/run does.");
}
