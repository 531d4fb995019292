using System.Diagnostics;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tracing;

/// <summary>The trace of the coordinators that a gateway spawns for one message. For a batch, each key has its own or none.</summary>
internal sealed class OperationTrace(int number, TracedRequest traced, ActivityContext parent)
{
    private readonly ActivityContext[]? _parents = traced.ItemParents;
    private readonly StoreKey?[] _keys =
        traced.Request is GatewayBatchRequest batch ? Array.ConvertAll(batch.Requests, static one => ((IKeyRequest)one).Hashed) : [];

    public int Number => number;

    public ActivityContext? ParentOf(StoreKey key)
    {
        if (_parents is null)
            return parent;

        // The instance tells two requests for one key apart, unless the generation of an emptied bucket has replaced it.
        int at = Array.FindIndex(_keys, one => ReferenceEquals(one, key));
        if (at < 0)
            at = Array.FindIndex(_keys, one => one is not null && one.Name.Span.SequenceEqual(key.Name.Span) && one.Bucket == key.Bucket);
        return at >= 0 && _parents[at] != default ? _parents[at] : null;
    }
}
