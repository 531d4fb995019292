namespace AkkaKv.Redis.Tests.Security;

/// <summary>Starts an empty node for each test.</summary>
public abstract class StoreTest : IAsyncLifetime
{
    private protected ObservedStore Store { get; private set; } = null!;

    public virtual async ValueTask InitializeAsync() => Store = await ObservedStore.StartAsync();

    public virtual ValueTask DisposeAsync() => Store.DisposeAsync();

    private protected TestNode OpenWithoutLogins() => new TestNode(Store).Open(access: null);
}
