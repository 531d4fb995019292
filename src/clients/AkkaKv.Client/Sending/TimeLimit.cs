namespace AkkaKv.Client.Sending;

/// <summary>A token that ends after a time, with the call, or with the client. It needs one source, and linked ones need two.</summary>
#pragma warning disable CA1001 // The rule overlooks that this struct is disposable.
internal readonly struct TimeLimit : IDisposable
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _call;
    private readonly CancellationTokenRegistration _client;

    public TimeLimit(TimeSpan span, TimeProvider time, CancellationToken call, CancellationToken client)
    {
        _source = new CancellationTokenSource(span, time);
        _call = call.UnsafeRegister(Cancel, _source);
        _client = client.UnsafeRegister(Cancel, _source);
    }

    public CancellationToken Token => _source.Token;

    // Disposing a registration would block while its callback runs on another thread. So the callback may still come, and the source
    // stays usable unless both are removed. A cancellation stops its timer too.
    public void Dispose()
    {
        if (IsRemoved(_call) & IsRemoved(_client))
            _source.Dispose();
    }

    private static bool IsRemoved(CancellationTokenRegistration registration) => registration == default || registration.Unregister();

    private static void Cancel(object? source) => ((CancellationTokenSource)source!).Cancel();
}
