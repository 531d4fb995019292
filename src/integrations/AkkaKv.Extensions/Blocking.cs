namespace AkkaKv.Extensions;

/// <summary>For synchronous interfaces. The call runs on the thread pool, so it never needs the context that its caller blocks.</summary>
internal static class Blocking
{
    public static T Run<T>(Func<Task<T>> call) => Task.Run(call).GetAwaiter().GetResult();

    public static void Run(Func<Task> call) => Task.Run(call).GetAwaiter().GetResult();
}
