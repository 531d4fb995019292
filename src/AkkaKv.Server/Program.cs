using AkkaKv.Arguments;
using AkkaKv.Server.Launch;

SocketThreads.Prefer();
SocketThreads.AvoidBufferPools();
using ITimer? trimming = NativeHeap.TrimRegularly(TimeProvider.System);
return await Entry.RunAsync(
    args, (settings, log) => new StandaloneNodeHost(settings, log), Console.Out, new LossyWriter(Console.Error));
