using AkkaKv.Node.Callers;
using AkkaKv.Serving;

namespace AkkaKv.Node.Inboxes;

/// <summary>Brings messages from other nodes to this node's loops.</summary>
/// <param name="Loops">The inbox of each event loop, by the loop's number.</param>
/// <param name="Calls">The callers outside the actors, who may be answered by another node.</param>
/// <param name="Poller">Lets the loops wait for the messages themselves.</param>
internal sealed record NodeInboxes(IReadOnlyList<Inbox> Loops, CallTable Calls, ISocketPoller Poller);
