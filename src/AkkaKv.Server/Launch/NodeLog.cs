using AkkaKv.Node.Events;

namespace AkkaKv.Server.Launch;

/// <summary>The log of a node on standard output. Threads that serve requests only add a line to a bounded queue.</summary>
internal static class NodeLog
{
    /// <summary>The category of the node's own events.</summary>
    public const string Category = "AkkaKv";

    /// <summary>About half a megabyte at 200 bytes a line. When the queue is full, lines are dropped and counted.</summary>
    internal const int QueuedLinesMax = 2_500;

    /// <summary>Sends all loggers of the process to standard output.</summary>
    public static void Configure(ILoggingBuilder log, LogLevel level, string node)
    {
        log.SetMinimumLevel(level);
        log.AddFilter("Microsoft", LogLevel.Warning);

        // The library logs each refusal and each malformed message, so any client could fill the log. AkkaKv.Grpc logs real failures.
        log.AddFilter("Grpc", LogLevel.None);

        // The host prints a stack trace for a port that is in use. The program itself reports this with a sentence instead.
        log.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.Critical);

        if (OperatingSystem.IsWindows() && WindowsService.IsThisProcess)
            WindowsService.AddLog(log);

        // Made by the container, which disposes it after the last entry.
        log.Services.AddSingleton<ILoggerProvider>(_ => new LineLogProvider(
            new LogLineFormatter(node, TimeProvider.System), new LineWriter(Console.Out, TimeProvider.System, node, QueuedLinesMax)));
    }

    /// <summary>Logs the events of a node.</summary>
    public static Action<NodeEvent> Of(ILoggerFactory loggers)
    {
        ILogger log = loggers.CreateLogger(Category);
        return happened => log.Log(LevelOf(happened.Level), IdOf(happened.Id), happened, null, static (state, _) => state.Text);
    }

    private static EventId IdOf(NodeEventId id) => new((int)id, id.ToString());

    private static LogLevel LevelOf(NodeEventLevel level) => level switch
    {
        NodeEventLevel.Error => LogLevel.Error,
        NodeEventLevel.Warning => LogLevel.Warning,
        _ => LogLevel.Information,
    };
}
