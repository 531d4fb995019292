using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using AkkaKv.Api;

namespace AkkaKv.Extensions.Tests.Support;

/// <summary>A client that lets other work happen just before each of its reads.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class InterruptedReads : DispatchProxy
{
    private IAkkaKvClient _client = null!;
    private Func<Task> _work = null!;

    public static IAkkaKvClient Of(IAkkaKvClient client, Func<Task> work)
    {
        IAkkaKvClient proxy = Create<IAkkaKvClient, InterruptedReads>();
        (((InterruptedReads)proxy)._client, ((InterruptedReads)proxy)._work) = (client, work);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        (targetMethod!.Name, args) is (nameof(IKeyValueStore.GetAsync), [EntryKey key, RequestOptions options, CancellationToken stop])
            ? new ValueTask<KvResult<EntrySnapshot>>(ReadAsync(key, options, stop))
            : targetMethod.Invoke(_client, args);

    private async Task<KvResult<EntrySnapshot>> ReadAsync(EntryKey key, RequestOptions options, CancellationToken stop)
    {
        await _work();
        return await _client.GetAsync(key, options, stop);
    }
}
