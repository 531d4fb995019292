using System.Reflection;
using AkkaKv.Api;

namespace AkkaKv.Extensions.Tests.Support;

/// <summary>Lets a test act just before a call of a real client, or replace its result.</summary>
public class InterceptedClient : DispatchProxy
{
    private IAkkaKvClient _real = null!;
    private Func<string, object?, object?> _before = null!;

    /// <param name="before">Gets the method's name and its first argument. It returns the call's result, or null for the real call.</param>
    public static IAkkaKvClient Of(IAkkaKvClient real, Func<string, object?, object?> before)
    {
        IAkkaKvClient client = Create<IAkkaKvClient, InterceptedClient>();
        var proxy = (InterceptedClient)client;
        (proxy._real, proxy._before) = (real, before);
        return client;
    }

    /// <summary>Completes an action before the n-th call of a method, counted from 1.</summary>
    public static IAkkaKvClient Before(IAkkaKvClient real, string method, int call, Func<Task> action) => Of(real, (name, _) =>
    {
        if (name == method && Interlocked.Decrement(ref call) == 0)
            Task.Run(action).GetAwaiter().GetResult();
        return null;
    });

    public static KvError Outage { get; } = new(KvErrorCode.NotEnoughReplicas, "The test has cut the network.", Retryable: true);

    public static object Failed<T>()
        where T : class => new ValueTask<KvResult<T>>(Outage);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        _before(targetMethod!.Name, args?.FirstOrDefault())
        ?? targetMethod.Invoke(_real, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
}
