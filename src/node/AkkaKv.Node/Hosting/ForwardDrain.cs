using AkkaKv.Serving;

namespace AkkaKv.Node.Hosting;

/// <summary>Lets other owners take the forwarded writes before a node stops.</summary>
internal static class ForwardDrain
{
    private const int IdleTimesMin = 5;

    private static readonly TimeSpan ForwardsPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ForwardsWaitMax = TimeSpan.FromSeconds(1);

    // A forwarded write that is pending at the stop has an unknown outcome. One that was accepted may still be on its way, so the node
    // must be idle several times in a row.
    public static async Task DeclineAsync(IFacadeHost? peers, bool untilIdle, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ForwardsWaitMax);
        using var ticks = new PeriodicTimer(ForwardsPause);
        try
        {
            int idleTimes = 0;
            do
            {
                idleTimes = peers is null || await peers.DeclineForwardsAsync(limit.Token) ? idleTimes + 1 : 0;
            }
            while (untilIdle && idleTimes < IdleTimesMin && await ticks.WaitForNextTickAsync(limit.Token));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The node's own clients keep it busy, or a loop is stuck.
        }

        // The reply has arrived on an event loop.
        await Task.Yield();
    }
}
