using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Clients;

/// <summary>A place that a request has taken in the node's gate.</summary>
internal readonly struct GatePlace(RequestGate gate) : IDisposable
{
    public void Dispose() => gate.Leave();
}
