using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Dispatch;
using Akka.Event;
using AkkaKv.Node.Events;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Hosting;

/// <summary>Passes the log of a stand-alone node to the loggers of its actor system.</summary>
internal sealed class NodeLogSetup(Action<NodeEvent> log) : Setup
{
    public Action<NodeEvent> Log => log;
}

/// <summary>
/// Writes the warnings and errors of a stand-alone node's actor system into the node's log, so that there is one log. Named in
/// <see cref="StandaloneHocon"/>.
/// </summary>
/// <remarks>
/// Failed associations of Akka.Remote are left out. The store's own connections to the same peers report an unreachable peer once, with
/// the reason, but Akka logs every attempt, even while the members of a healthy cluster start.
/// </remarks>
internal sealed class NodeLogger : ActorBase, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const int KindChars = 40;
    private const int KindsMax = 256;
    private const int TextCharsMax = 500;

    private readonly Action<NodeEvent> _log = Context.System.Settings.Setup.Get<NodeLogSetup>() is { HasValue: true } setup
        ? setup.Value.Log
        : static _ => { };

    private readonly RepetitionLimiter _repetitions = new(linesMax: 1, KindsMax, TimeProvider.System);

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case InitializeLogger: Sender.Tell(new LoggerInitialized()); return true;
            case LogEvent happened: Write(happened); return true;
            default: return false;
        }
    }

    private void Write(LogEvent happened)
    {
        if (happened.LogLevel() < LogLevel.WarningLevel)
            return;
        string text = happened.Message.ToString() ?? "";
        if (IsAssociation(happened.LogSource, text) || IsExpected(text)
            || !_repetitions.TryPass(KindOf(happened.LogSource, text), out long leftOut))
            return;
        bool isError = happened.LogLevel() == LogLevel.ErrorLevel;
        string cause = happened.Cause is { } exception ? $" {exception.GetType().Name}: {exception.Message}" : "";
        _log(new NodeEvent(
            isError ? NodeEventId.AkkaError : NodeEventId.AkkaWarning,
            isError ? NodeEventLevel.Error : NodeEventLevel.Warning,
            RepetitionLimiter.WithCount($"Akka.NET, {happened.LogSource}: {Shortened(text)}{cause}", leftOut)));
    }

    // Akka repeats some messages every second with a list that differs, and others for the number of each shard or connection.
    private static string KindOf(string source, string text) =>
        string.Concat(source.Where(char.IsLetter).Concat(text.Where(static each => !char.IsAsciiDigit(each)).Take(KindChars)));

    private static string Shortened(string text) => text.Length <= TextCharsMax ? text : text[..TextCharsMax] + "…";

    // These warnings are expected: a shard starter repeats its messages until the shard has moved, members that stop together do not wait
    // for each other, and the first seed of a restarted member may also be starting.
    private static bool IsExpected(string text) =>
        (text.StartsWith(PartitionShards.TypeName, StringComparison.Ordinal) && text.Contains("during hand off", StringComparison.Ordinal))
        || text.StartsWith("Coordinated shutdown phase", StringComparison.Ordinal)
        || (text.StartsWith("Couldn't join seed nodes", StringComparison.Ordinal)
            && text.Contains("[2] attempts", StringComparison.Ordinal));

    private static bool IsAssociation(string source, string text) =>
        source.Contains("endpointManager", StringComparison.Ordinal)
        || (source.StartsWith("remoting", StringComparison.Ordinal)
            && (text.Contains("gated for", StringComparison.Ordinal) || text.Contains("associat", StringComparison.OrdinalIgnoreCase)));
}
