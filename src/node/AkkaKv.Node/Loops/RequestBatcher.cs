using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Inboxes;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Loops;

/// <summary>Makes one batch of the reads, puts and deletes that a turn finds in its inbox, whichever protocol has brought them.</summary>
/// <param name="dispatch">Runs the handler of the loop's gateway.</param>
internal sealed class RequestBatcher(Action<Message> dispatch)
{
    private readonly List<Message> _requests = [];
    private bool _hasTraced;

    /// <returns>False for a delivery that the caller must dispatch. The gateway still gets its messages in their order.</returns>
    public bool TryAdd(in Delivery delivery)
    {
        if (delivery.IsCompletion || delivery.Role != ActorRole.Gateway)
            return false;
        Message request = Unwrap(delivery.Message);
        bool joins = request is GatewayGetRequest or GatewayPutRequest or GatewayDeleteRequest;
        _hasTraced |= joins && delivery.Message is TracedRequest;
        if (joins)
            _requests.Add(delivery.Message);
        if (!joins || _requests.Count == Batch.KeysMax)
            Flush();
        return joins;
    }

    public void Flush()
    {
        if (_requests.Count == 0)
            return;
        dispatch(_requests is [var only] ? only : _hasTraced ? TracedBatch() : new GatewayBatchRequest([.. _requests]));
        _requests.Clear();
        _hasTraced = false;
    }

    private static Message Unwrap(Message message) => message is TracedRequest traced ? traced.Request : message;

    private TracedRequest TracedBatch() => new(new GatewayBatchRequest([.. _requests.Select(Unwrap)]), Parent: default)
    {
        ItemParents = [.. _requests.Select(static one => (one as TracedRequest)?.Parent ?? default(ActivityContext))],
    };
}
