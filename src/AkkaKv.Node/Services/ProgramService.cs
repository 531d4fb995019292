using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Passes the programs that other nodes send to one event loop to the facade that runs them.</summary>
internal sealed class ProgramService(INodeRuntime runtime, Address executor, ProgramRunner run)
{
    /// <summary>Ends when the node stops.</summary>
    public async Task ServeAsync()
    {
        try
        {
            while (!runtime.Stopped.IsCompleted)
            {
                if (!runtime.TryAsk(executor, 0, static (_, to) => new NextProgramsRequest(to), CancellationToken.None, out var reply))
                {
                    await SurePosts.PauseAsync();
                    continue;
                }

                foreach (ProgramRequest request in ((NextProgramsResponse)await reply.ConfigureAwait(false)).Programs)
                    _ = RunAsync(request);
            }
        }
        catch (NodeStoppedException)
        {
            // The origins of unfinished programs ask the decision records.
        }
    }

    // After an exception the origin runs the program itself or reports an unknown outcome, so a bug concerns only its client.
    private async Task RunAsync(ProgramRequest request)
    {
        var options = new AttemptOptions(RequestOptions.Default, new DateTimeOffset(request.BeganTicks, TimeSpan.Zero))
        {
            IsRepeated = request.IsRepeated,
            Origin = request,
        };
        (ProgramOutcome outcome, ReadOnlyMemory<byte> result) = (ProgramOutcome.Unknown, default);
        try
        {
            (outcome, result) = await run(new ForwardedProgram(request.Body, options));
        }
        finally
        {
            await runtime.PostAsync(executor, new ProgramEnded(request.Ticket, StateOf(outcome), result));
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
