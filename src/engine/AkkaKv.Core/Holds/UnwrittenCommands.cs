using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>Commands that reach a draft one at a time. They share one decoding of its value, and one change of its object.</summary>
internal sealed class UnwrittenCommands(HeldValue start)
{
    private CommandRun? _run;

    /// <summary>Those that have changed the value.</summary>
    public int Changes { get; private set; }

    public bool IsFull => _run is { TakesMore: false };

    /// <returns>A refusal, which must abort the transaction.</returns>
    public KvError? Run(IActorContext context, CommandOperation command, out CommandResult result)
    {
        try
        {
            (_run ??= start.BeginCommands(context, command)).Run(command);
            result = new CommandResult(_run.LastReply, _run.LastChange);
            Changes += result.Change is null ? 0 : 1;
            return _run.Refusal;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            result = default;
            return TransactionErrors.Conflict;
        }
    }

    /// <returns>Null when one write cannot take them together.</returns>
    public HeldValue? TryWrite(IActorContext context)
    {
        try
        {
            return Changes == 0 ? start : start.TryWrite(context, _run!);
        }
        catch (PageUnavailableException)
        {
            // The commands run again, and then report it.
            return null;
        }
    }
}
