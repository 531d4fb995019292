using AkkaKv.Arguments;
using AkkaKv.Server.Launch;

return InMemoryAssemblies.AreNeeded ? new InMemoryAssemblies().RunProgram(args) : await RunAsync(args);

// A method of its own, so that the runtime loads its assemblies only when it is called.
static async Task<int> RunAsync(string[] arguments)
{
    using var console = WindowsConsole.Prepare();
    CoreDumps.Forbid();
    SocketThreads.Prefer();
    SocketThreads.AvoidBufferPools();
    using ITimer? trimming = NativeHeap.TrimRegularly(TimeProvider.System);
    NodeHostFactory factory = (settings, facade, security, log) => new StandaloneNodeHost(settings, facade, security, log);
    return OperatingSystem.IsWindows() && WindowsService.IsThisProcess
        ? WindowsService.Run(arguments, factory)
        : await Entry.RunAsync(arguments, factory, Console.Out, new LossyWriter(Console.Error));
}
