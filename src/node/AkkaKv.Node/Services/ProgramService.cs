using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Passes the programs that other nodes send to the service or the facade that runs them.</summary>
internal sealed class ProgramService(INodeRuntime runtime, ProgramRunner runOnRegisters)
{
    /// <summary>Null on a node without the port of Redis, which declines such programs.</summary>
    public ProgramRunner? RunOfFacade { get; set; }

    /// <summary>Serves one event loop until the node stops.</summary>
    public async Task ServeAsync(Address executor)
    {
        try
        {
            while (!runtime.Stopped.IsCompleted)
            {
                if (!runtime.TryAskAtOnce(executor, 0, static (_, to) => new NextProgramsRequest(to), default, out var reply))
                {
                    await SurePosts.PauseAsync();
                    continue;
                }

                foreach (ProgramRequest request in ((NextProgramsResponse)await reply.ConfigureAwait(false)).Programs)
                    _ = RunAsync(executor, request);
            }
        }
        catch (NodeStoppedException)
        {
            // The origins of unfinished programs ask the decision records.
        }
    }

    // After an exception the origin runs the program itself or reports an unknown outcome, so a bug concerns only its client.
    private async Task RunAsync(Address executor, ProgramRequest request)
    {
        var options = new AttemptOptions(RequestOptions.Default, new DateTimeOffset(request.BeganTicks, TimeSpan.Zero))
        {
            IsRepeated = request.IsRepeated,
            Origin = request,
        };
        (ProgramOutcome outcome, ReadOnlyMemory<byte> result) = (ProgramOutcome.Unknown, default);
        try
        {
            ProgramRunner? run = RegisterParts.IsProgram(request.Body) ? runOnRegisters : RunOfFacade;
            (outcome, result) = run is null ? (ProgramOutcome.Declined, default) : await run(new ForwardedProgram(request.Body, options));
        }
        finally
        {
            await runtime.PostAtOnceAsync(executor, new ProgramEnded(request.Ticket, StateOf(outcome), result));
        }
    }

    private static ProgramState StateOf(ProgramOutcome outcome) => outcome switch
    {
        ProgramOutcome.Done => ProgramState.Done,
        ProgramOutcome.Conflict => ProgramState.Conflict,
        ProgramOutcome.Declined => ProgramState.Declined,
        _ => ProgramState.Unknown,
    };
}
