using System.Diagnostics;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Persistence.Benchmarks;

/// <summary>Debian's PostgreSQL with its default settings, and a standby that syncs each commit before it is acknowledged.</summary>
internal sealed class PostgresPair : IDisposable
{
    private readonly string _programs = Directory.GetDirectories("/usr/lib/postgresql").Max() + "/bin/";
    private readonly TempDirectory _data = new();
    private readonly int[] _ports = FreePorts.Take(2);
    private readonly List<string> _running = [];

    public string ConnectionString => $"Host=127.0.0.1;Port={_ports[0]};Database=postgres;Username=bench;Maximum Pool Size=80";

    /// <summary>Returns the server's version.</summary>
    public string Start()
    {
        if (Environment.IsPrivilegedProcess)
            Run(["chown", "postgres", _data.Path]);
        string[] primary = ["-h", "127.0.0.1", "-p", $"{_ports[0]}", "-U", "bench"];
        Tool("initdb", "-D", "primary", "-U", "bench", "--auth=trust", "--no-sync");
        Serve("primary", _ports[0]);
        Tool("pg_basebackup", [.. primary, "-D", "standby", "--write-recovery-conf", "--checkpoint=fast", "--no-sync"]);
        Serve("standby", _ports[1]);

        // The first commit waits for the standby.
        string state = Tool("psql", [.. primary, "-qAt", "-c", "create table ready()", "-c", "select sync_state from pg_stat_replication", "postgres"]);
        return state == "sync" ? Tool("postgres", "--version") : throw new InvalidOperationException($"The standby is '{state}'.");
    }

    public void Dispose()
    {
        foreach (string name in _running)
            Tool("pg_ctl", "stop", "-D", name, "-m", "immediate");
        _data.Dispose();
    }

    private void Serve(string name, int port)
    {
        Tool("pg_ctl", "start", "-D", name, "-l", $"{name}.log", "-o", $"-h 127.0.0.1 -p {port} -k '' -c synchronous_standby_names=walreceiver");
        _running.Add(name);
    }

    // PostgreSQL refuses to run as root.
    private string Tool(string name, params string[] arguments) => Run(Environment.IsPrivilegedProcess
        ? ["setpriv", "--reuid=postgres", "--clear-groups", "--", _programs + name, .. arguments]
        : [_programs + name, .. arguments]);

    private string Run(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = _data.Path,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using Process process = Process.Start(start)!;
        string output = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{string.Join(' ', command)} has failed. {output}");
    }
}
