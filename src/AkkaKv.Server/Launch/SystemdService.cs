using System.Net.Sockets;
using Microsoft.Extensions.Hosting.Systemd;

namespace AkkaKv.Server.Launch;

/// <summary>Reports the state of a node to systemd, for units with <c>Type=notify</c>.</summary>
internal sealed class SystemdService(TextWriter errors)
{
    private readonly SystemdNotifier _notifier = new();

    /// <summary>The store is open and all ports listen. A quorum is not required, because machines start one after another.</summary>
    public Task NotifyReadyAsync() => NotifyAsync(ServiceState.Ready);

    public Task NotifyStoppingAsync() => NotifyAsync(ServiceState.Stopping);

    /// <summary>Null unless systemd listens, so that other starts do not load its library.</summary>
    public static SystemdService? OfProcess(TextWriter errors) =>
        Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is { Length: > 0 } ? new SystemdService(errors) : null;

    private async Task NotifyAsync(ServiceState state)
    {
        try
        {
            _notifier.Notify(state);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            await errors.TryWriteLineAsync($"Could not send {state} to systemd: {failure.Message}. Check the variable NOTIFY_SOCKET.");
        }
    }
}
