using System.Runtime.InteropServices;
using AkkaKv.Arguments;
using AkkaKv.Cli;
using AkkaKv.Cli.Shell;

using var stop = new CancellationTokenSource();
// A service manager or a closing terminal ends a command in the same order as Ctrl-C.
using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
using var hungUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Stop);
using var console = WindowsConsole.Prepare();
using var terminal = Terminal.OfProcess();
int code = await CommandLine.RunAsync(args, terminal, stop.Token);
terminal.Flush();
return code;

void Stop(PosixSignalContext signal)
{
    // The first signal asks the command to end in order; the second one is the system's own and ends at once.
    signal.Cancel = !stop.IsCancellationRequested;
    stop.Cancel();
}
