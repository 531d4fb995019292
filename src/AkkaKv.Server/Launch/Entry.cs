using System.Reflection;
using System.Runtime.InteropServices;
using AkkaKv.Arguments;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Server.Launch;

/// <summary>Runs the program: from the arguments to the exit code.</summary>
internal static class Entry
{
    /// <param name="serviceStop">For a service that gets no signals: completes when the node must stop.</param>
    public static async Task<int> RunAsync(
        string[] arguments, NodeHostFactory factory, TextWriter output, TextWriter errors, Task? serviceStop = null)
    {
        errors = new VisibleLineWriter(errors);
        var line = CommandLine.Parse(arguments);
        if (line.Kind == CommandKind.Help)
            return await PrintAsync(line.Help(), output, errors);
        if (line.Kind == CommandKind.Version)
            return await PrintAsync(Version() + "\n", output, errors);

        var directory = Directory.GetCurrentDirectory();
        var configured = Configuration.Read(line, Environment.GetEnvironmentVariables(), directory);
        if (line.Kind == CommandKind.ConfigShow
            && await PrintAsync(SettingsTable.Format(configured, line.ShowsChanged), output, errors) is not ExitCodes.Ok and var failed)
            return failed;
        if (!line.ExitWithParent)
            await WriteAsync(errors, configured.Notes);
        if (configured.Options is not { } options)
            return await RefuseAsync(errors, configured.Errors);
        if (line.Kind == CommandKind.ConfigShow)
            return ExitCodes.Ok;
        if (options.Node.Name is not null)
            return await RunNodeAsync(options, factory, errors, line.ExitWithParent ? ParentGoneAsync() : serviceStop ?? Never);
        if (serviceStop is not null)
            return await RefuseAsync(errors, ["A service runs one node, not a local cluster. Add --node NAME."]);
        return await LaunchAsync(line, configured, Configuration.FileOf(line, directory), output, errors);
    }

    private static Task Never { get; } = new TaskCompletionSource().Task;

    private static async Task<int> RunNodeAsync(NodeSettings options, NodeHostFactory factory, TextWriter errors, Task stop)
    {
        while (true)
        {
            var runner = new NodeRunner(options, factory, errors);
            int exitCode = await runner.RunAsync(stop);
            if (!runner.MustRunAgain)
                return exitCode;
        }
    }

    private static async Task<int> LaunchAsync(
        CommandLine line, OptionsResult configured, string? configFile, TextWriter output, TextWriter errors)
    {
        var wrong = ClusterPlan.Errors(line, configured);
        if (wrong.Count > 0)
            return await RefuseAsync(errors, wrong);
        var plan = ClusterPlan.Of(line, configured, configFile);
        NodeCertificates?[] certificates;
        try
        {
            certificates = [.. plan.Select(CertificatesOf)];
        }
        catch (CertificateException unusable)
        {
            return await RefuseAsync(errors, [unusable.Message]);
        }

        var taken = ClusterPlan.TakenPorts(plan);
        if (taken.Count > 0)
        {
            var http = ClusterPlan.FreeFrom(line.HttpPort, line.Nodes);
            await errors.WriteLineAsync(PortText.InUse(taken, http, ClusterPlan.FreeFrom(line.PeerPort, line.Nodes)));
            return ExitCodes.PortInUse;
        }

        try
        {
            plan = ClusterPlan.Of(line, configured, configFile, ExistingCluster.In(configured.Options!, plan));
        }
        catch (Exception unusable) when (unusable is NodeRefusedException or IOException or UnauthorizedAccessException)
        {
            await errors.WriteLineAsync(unusable.Message);
            return ExitCodes.DataDirectoryUnusable;
        }

        SocketThreads.ShareAmong(line.Nodes);
        using var stop = new CancellationTokenSource();
        using var interrupt = OnSignal(PosixSignal.SIGINT, stop);
        using var terminate = OnSignal(PosixSignal.SIGTERM, stop);
        var dataDirectory = configured.Options!.Node.DataDirectory;
        var launcher = new ClusterLauncher(plan, SelfCommand.Current(), line.Restart, dataDirectory, output, TimeProvider.System)
        {
            Certificates = certificates[0],
            Replicas = Math.Min(configured.Options.Cluster.N, line.Nodes),
        };
        return await launcher.RunAsync(stop.Token);
    }

    private static NodeCertificates? CertificatesOf(PlannedNode node) =>
        node.Tls is { } tls ? new NodeCertificates(tls.For(node.Name), TimeProvider.System) : null;

    private static PosixSignalRegistration OnSignal(PosixSignal signal, CancellationTokenSource stop) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            // The first signal requests a clean stop; the second has its usual effect.
            context.Cancel = !stop.IsCancellationRequested;
            stop.Cancel();
        });

    /// <summary>Completes when standard input ends, because the launcher has ended. The launcher never writes to it.</summary>
    private static async Task ParentGoneAsync()
    {
        await using var input = Console.OpenStandardInput();
        await Task.Run(() => input.CopyTo(Stream.Null));
    }

    private static async Task<int> PrintAsync(string text, TextWriter output, TextWriter errors)
    {
        try
        {
            await output.WriteAsync(text);
            return ExitCodes.Ok;
        }
        catch (IOException failure)
        {
            await errors.WriteLineAsync($"The output could not be written: {failure.Message}");
            return ExitCodes.Failed;
        }
    }

    private static async Task<int> RefuseAsync(TextWriter errors, IReadOnlyList<string> reasons)
    {
        await errors.WriteLineAsync($"The configuration has {reasons.Count} {(reasons.Count == 1 ? "error" : "errors")}:");
        await WriteAsync(errors, reasons.Select(reason => $"  - {reason}"));
        return ExitCodes.BadConfiguration;
    }

    private static async Task WriteAsync(TextWriter writer, IEnumerable<string> lines)
    {
        foreach (string line in lines)
            await writer.WriteLineAsync(line);
    }

    private static string Version() =>
        typeof(Entry).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "unknown";
}
