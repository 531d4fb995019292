using System.Reflection;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>Implements an interface with one function.</summary>
#pragma warning disable CA1852 // DispatchProxy derives a class from it.
internal class Spy : DispatchProxy
#pragma warning restore CA1852
{
    private Func<MethodInfo, object?[]?, object?>? _call;

    public static T Of<T>(Func<MethodInfo, object?[]?, object?> call)
        where T : class
    {
        T proxy = Create<T, Spy>();
        ((Spy)(object)proxy)._call = call;
        return proxy;
    }

    /// <summary>The result of an asynchronous method. The caller of the interface awaits it once.</summary>
    public static object ResultOf<T>(ValueTask<T> call) => call;

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _call!(targetMethod!, args);
}
