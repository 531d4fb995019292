using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.Serving.Budget;

/// <summary>
/// Bounds the concurrent requests, and the bytes of their bodies and responses. At a limit the response is an immediate
/// "busy" instead of a growing queue.
/// </summary>
/// <param name="node">The node with the limits. They are read for each request, because they change when the node has started.</param>
internal sealed class RequestGate(IAkkaKvNode node)
{
    /// <summary>Bodies of up to this size may use the share that is reserved for them.</summary>
    public const int SmallBodyBytes = 16 << 10;

    private static readonly ConditionalWeakTable<IAkkaKvNode, RequestGate> ByNode = [];

    private int requests;
    private long bytes;

    /// <summary>The limits of the node.</summary>
    public KvLimits Limits => node.Limits;

    /// <summary>Null when the program has replaced the node.</summary>
    public ILocalNode? Local => node as ILocalNode;

    /// <inheritdoc cref="ILocalNode.ClockCorrection"/>
    public TimeSpan ClockCorrection => Local?.ClockCorrection ?? TimeSpan.Zero;

    /// <summary>The bytes of responses.</summary>
    public ResponseBudget Responses { get; } = new(node);

    /// <summary>The turns of the pages of listings, and of counts.</summary>
    public ListingTurns Listings { get; } = new(node, ListingTurns.PagesAtOnce);

    /// <summary>The durations of the requests.</summary>
    public RequestMetrics Metrics { get; } = new();

    /// <summary>The number of current requests, without the large reads that wait for their turn.</summary>
    public int Requests => Volatile.Read(ref requests) - Responses.PlacesLent;

    /// <summary>More than half of the places are taken. The rest is not for further commands of a pipeline.</summary>
    public bool IsCrowded => Requests > Limits.RequestsInFlightMax / 2;

    /// <summary>The limit of requests with its setting, for errors.</summary>
    public string RequestLimit => $"{Limits.RequestsInFlightMax} requests in flight (Limits:RequestsInFlightMax)";

    /// <summary>Bytes reserved.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>The gate that all protocols of a node share. A program starts them separately, and gives each only the node.</summary>
    public static RequestGate Of(IAkkaKvNode node) => ByNode.GetValue(node, static node => new RequestGate(node));

    /// <summary>Makes this the gate of another API of the same node.</summary>
    public void ShareWith(IAkkaKvNode other) => ByNode.Add(other, this);

    /// <summary>Takes a request's place; each true is paired with one <see cref="Leave"/>.</summary>
    public bool TryEnter(int places = 1)
    {
        if (Interlocked.Add(ref requests, places) - Responses.PlacesLent <= Limits.RequestsInFlightMax)
            return true;
        Leave(places);
        return false;
    }

    /// <summary>Takes further places for a request of several keys. A quarter of the places is kept for single requests.</summary>
    /// <param name="keys">The keys that the request wants to handle at once.</param>
    /// <param name="places">For <see cref="Leave"/>; at most half of all places. One key more than this may be in flight.</param>
    public bool TryEnterKeys(int keys, out int places)
    {
        int max = Limits.RequestsInFlightMax;
        places = Math.Clamp(keys - 1, 0, max / 2);
        if (Interlocked.Add(ref requests, places) - Responses.PlacesLent <= max - (max / 4) || places == 0)
            return true;
        Leave(places);
        return false;
    }

    /// <summary>Counts a request that <see cref="TryEnter"/> has refused, and makes its error.</summary>
    public KvError TooManyRequests() => Shed(RequestLimit);

    /// <summary>Counts a request that <see cref="TryReserve"/> has refused, and makes its error.</summary>
    public KvError TooManyBytes() => Shed($"{Limits.RequestBytesInFlightMax} bytes of requests in flight (Limits:RequestBytesInFlightMax)");

    /// <summary>Gives a request's place back.</summary>
    public void Leave(int places = 1) => Interlocked.Add(ref requests, -places);

    /// <summary>Reserves bytes before they are allocated; each true is paired with one <see cref="Release"/> of as many.</summary>
    /// <param name="count">The bytes.</param>
    /// <param name="bodyBytes">The size of the whole body as far as it is known. A quarter of the bytes is kept for small bodies.</param>
    public bool TryReserve(long count, long bodyBytes)
    {
        if (!HeapRoom.Admits(bodyBytes))
            return false;
        long max = Limits.RequestBytesInFlightMax;
        if (bodyBytes > SmallBodyBytes)
            max = Math.Max(max - (max / 4), Math.Min(max, Math.Max(Limits.ValueBytesMax, bodyBytes)));
        if (Interlocked.Add(ref bytes, count) <= max)
            return true;
        Interlocked.Add(ref bytes, -count);
        return false;
    }

    /// <summary>Gives bytes back.</summary>
    public void Release(long count) => Interlocked.Add(ref bytes, -count);

    /// <summary>Counts a refused request and makes its error.</summary>
    /// <param name="limit">The limit with its setting.</param>
    public KvError Shed(string limit)
    {
        node.CountShedRequest();
        return NodeErrors.AtLimit(limit);
    }
}
