using System.Diagnostics;
using System.Runtime.Versioning;
using System.ServiceProcess;
using Microsoft.Extensions.Hosting.WindowsServices;

namespace AkkaKv.Server.Launch;

/// <summary>Runs a node under the service control manager of Windows. A service has no console, so it writes to the event log.</summary>
/// <remarks>The service is a nested class, so that other systems do not load the assembly of its base class.</remarks>
[SupportedOSPlatform("windows")]
internal static class WindowsService
{
    private const string Name = "AkkaKv";
    private const int EventCharactersMax = 30_000;

    private static readonly TimeSpan StopProgressInterval = TimeSpan.FromSeconds(5);

    public static bool IsThisProcess => WindowsServiceHelpers.IsWindowsService();

    public static void AddLog(ILoggingBuilder log) => log.AddEventLog(static settings => settings.SourceName = Name);

    /// <returns>The exit code.</returns>
    public static int Run(string[] arguments, NodeHostFactory factory)
    {
        using var service = new Service(arguments, factory) { ServiceName = Name, CanShutdown = true };
        ServiceBase.Run(service);
        return service.ExitCode;
    }

    private sealed class Service(string[] arguments, NodeHostFactory factory) : ServiceBase
    {
        private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Task _node = Task.CompletedTask;

        protected override void OnStart(string[] args)
        {
            _node = Task.Run(RunNodeAsync);
            _ = StopWithNodeAsync();
        }

        protected override void OnStop()
        {
            _stop.TrySetResult();
            while (Task.WaitAny([_node], StopProgressInterval) < 0)
                RequestAdditionalTime(2 * StopProgressInterval);
        }

        // Windows grants no additional time when it shuts down.
        protected override void OnShutdown()
        {
            _stop.TrySetResult();
            Task.WaitAny(_node);
        }

        private async Task RunNodeAsync()
        {
            await using var errors = new StringWriter();
            ExitCode = await Entry.RunAsync(arguments, factory, TextWriter.Null, errors, _stop.Task);
            if (errors.ToString() is { Length: > 0 } text)
                Report(text);
        }

        private async Task StopWithNodeAsync()
        {
            await _node.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_node.Exception is { } failure)
                Environment.FailFast("The node failed unexpectedly.", failure);
            if (!_stop.Task.IsCompleted)
                Stop();
        }

        private void Report(string text) => EventLog.WriteEntry(
            text[..Math.Min(text.Length, EventCharactersMax)],
            ExitCode == ExitCodes.Ok ? EventLogEntryType.Warning : EventLogEntryType.Error);
    }
}
