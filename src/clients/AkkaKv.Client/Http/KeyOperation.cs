using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>The two ways to send a get, a put, an update or a delete, which give the same result: alone, and in a batch.</summary>
/// <param name="Name">As in its telemetry, and mostly in the path of its batch.</param>
/// <param name="ShapeOf">The request of one call.</param>
/// <param name="Read">Reads its response.</param>
/// <param name="BatchShapeOf">The request of a batch, without its body.</param>
/// <param name="EntryOf">The JSON of a call in a batch; null if a batch would change its meaning.</param>
/// <param name="ReadEntry">Reads one result of a batch.</param>
internal sealed record KeyOperation<TCall, TResult>(
    string Name,
    Func<TCall, RequestOptions, CallShape> ShapeOf,
    Func<Received, TResult> Read,
    Func<string, RequestOptions, CallShape> BatchShapeOf,
    Func<TCall, RequestOptions, byte[]?> EntryOf,
    Func<JsonElement, TResult> ReadEntry)
{
    /// <summary>Any other node would forward each key of a batch to its first owner, in two round trips.</summary>
    public bool RunsAtFirstOwner { get; init; }
}
