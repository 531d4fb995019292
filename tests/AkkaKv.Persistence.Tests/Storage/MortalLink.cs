using AkkaKv.Api;

namespace AkkaKv.Persistence.Tests.Storage;

/// <summary>The link of a process that dies at its first write after these. No request of any of its threads arrives afterwards.</summary>
internal sealed class MortalLink(FakeStore store, int writes = int.MaxValue)
{
    private readonly Lock _gate = new();
    private int _writes = writes;

    public void Kill()
    {
        lock (_gate)
            _writes = -1;
    }

    public Task<KvResult<StrongResult>> SendAsync(StrongStep step)
    {
        lock (_gate)
        {
            _writes -= step.Kind == StepKind.Get ? 0 : 1;
            return _writes < 0 ? throw new EndOfStreamException("The process has crashed.") : Task.FromResult(store.Run(step));
        }
    }
}
