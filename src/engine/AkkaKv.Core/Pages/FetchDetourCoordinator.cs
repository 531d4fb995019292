using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Pages;

/// <summary>Passes one request of a fetch on to a source that its sender cannot reach, and the response back.</summary>
internal sealed class FetchDetourCoordinator(PageFetchRequest request, Address source, TimeSpan timeout) : Actor
{
    public override void Start(IActorContext context)
    {
        context.Send(source, request with { Source = null, ReplyTo = context.Self });
        context.StartTimer(timeout, new SourceLate());
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is PageFetchResponse response)
            context.Send(request.ReplyTo, response);
        context.Stop();
    }

    private sealed record SourceLate : Message;
}
