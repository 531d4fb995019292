using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Eviction;

/// <summary>So many keys have no value at their leader any more.</summary>
/// <param name="Deleted">Those among them that no other owner had evicted before.</param>
internal sealed record KeysGone(int Keys, int Deleted) : Message;

/// <summary>Evicts keys of one bucket of commands and one group, usually with one request to their leader.</summary>
/// <remarks>The leader orders the writes of such a bucket, so its delete follows all of them without a read.</remarks>
/// <param name="replyTo">Gets each key in a <see cref="KeysGone"/>, or the response to a delete of that key alone.</param>
internal sealed class OrderedEvictionCoordinator(StoreKey[] keys, Address gateway, Address replyTo) : Actor
{
    private static readonly RequestOptions AsCommand = new() { WithoutContext = true };

    private RunCommand[] _left = Array.ConvertAll(keys, static key => new RunCommand(key, CommandOperation.EvictionOf(key.Name)));

    public override void Start(IActorContext context) => Send(context);

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not GatewayRunResponse { Results: var results })
            return; // Reply to a different request; ignore.
        int gone = results.TakeWhile(static result => result.ValueOrDefault is not null).Count();
        if (gone > 0)
            context.Send(replyTo, new KeysGone(gone, results.Take(gone).Count(static result => result.Value.Change is not null)));
        _left = _left[gone..];
        if (gone == results.Length && _left.Length > 0)
        {
            Send(context);
            return;
        }

        // A delete of its own follows the bucket's rule without a majority.
        foreach ((StoreKey key, _) in _left)
            context.Send(gateway, new GatewayDeleteRequest(new EntryKey(key.Bucket, key.Name), Context: null, AsCommand, replyTo, key));
        context.Stop();
    }

    private void Send(IActorContext context) =>
        context.Send(gateway, new GatewayRunRequest(keys[0].Bucket, _left, AsCommand, context.Self));
}
