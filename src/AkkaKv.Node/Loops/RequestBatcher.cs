using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Inboxes;

namespace AkkaKv.Node.Loops;

/// <summary>Makes one batch of the reads, puts and deletes that a turn finds in its inbox, whichever protocol has brought them.</summary>
/// <remarks>A traced request is another type of message. So it has a coordinator of its own, as the tracer requires.</remarks>
/// <param name="dispatch">Runs the handler of the loop's gateway.</param>
internal sealed class RequestBatcher(Action<Message> dispatch)
{
    private readonly List<Message> _requests = [];

    /// <returns>False for a delivery that the caller must dispatch. The gateway still gets its messages in their order.</returns>
    public bool TryAdd(in Delivery delivery)
    {
        if (delivery.IsCompletion || delivery.Role != ActorRole.Gateway)
            return false;
        bool joins = delivery.Message is GatewayGetRequest or GatewayPutRequest or GatewayDeleteRequest;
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
        dispatch(_requests is [var only] ? only : new GatewayBatchRequest([.. _requests]));
        _requests.Clear();
    }
}
