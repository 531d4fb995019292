using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Writes;

namespace AkkaKv.AspNetCore;

/// <summary><c>POST /strong</c>, and the writes below <c>/kv/</c> to a strong bucket.</summary>
internal sealed class StrongRequests(EntryWrites writes, RequestGate gate, TimeProvider clock)
{
    // The value, its text in UTF-16, and its JSON.
    private const int ResultCopies = 4;

    public ProblemDocument? Parse(HttpContext context, byte[] body, RequestOptions options, out Func<Task<ProblemDocument?>> run)
    {
        StrongRequest request = null!;
        run = () => RunAsync(context, request);
        try
        {
            request = StrongRequestBody.Read(body, clock.GetUtcNow() + gate.ClockCorrection) with { Timeout = options.Timeout };
            return StrongKeys.HasQuorum(options) ? Problems.Of(StrongErrors.Quorum()) : Authorize(context, request);
        }
        catch (JsonException malformed)
        {
            // The library's texts for a wrong type name our classes.
            bool isOfType = malformed.Message.Contains("converted", StringComparison.Ordinal)
                || malformed.Message.Contains("nullability", StringComparison.Ordinal);
            return Problems.StrongMalformed(
                BatchBody.ReasonOf(isOfType ? new JsonException($"{malformed.Path} has the wrong type or form") : malformed));
        }
    }

    public async Task WriteAsync(HttpContext context, EntryWrite write, RequestOptions options)
    {
        string? id = context.Request.Headers[KvHeaders.Id];
        if (!(await writes.WriteStrongAsync(write, id, options)).TryGetValue(out StrongResult? result, out KvError? error))
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
        else if (result.Succeeded)
            await KvWrites.AnswerAsync(context, StrongKeys.ReceiptOf(write.Key, result.Steps[0]), tagged: true);
        else
            await ProblemWriter.WriteAsync(context, ConflictOf(context, result.Steps[0]));
    }

    // A failed request shows the value of each of its keys. The keys of a tag may have any prefix.
    private static ProblemDocument? Authorize(HttpContext context, StrongRequest request) => request.Steps
        .Select(step => Caller.Check(
            context, PermissionsOf(step.Kind), step.Bucket ?? request.Bucket, step.Kind == StepKind.Keys ? [] : step.Key.Span))
        .FirstOrDefault(static problem => problem is not null);

    private static Permissions PermissionsOf(StepKind kind) => kind switch
    {
        StepKind.Get or StepKind.Keys or StepKind.Inspect or StepKind.Check => Permissions.Read,
        StepKind.Delete => Permissions.Read | Permissions.Delete,
        _ => Permissions.Read | Permissions.Write,
    };

    private static ProblemDocument ConflictOf(HttpContext context, StepResult current)
    {
        StepResult shown = current.Value.Length <= ResponseBudget.SmallBytes ? current : new StepResult(current.Version);
        return KvWrites.ProblemOf(context, RequestErrors.PreconditionFailed(StrongKeys.ValuesOf(current)))
            with { Current = StepResultBody.Of(shown) };
    }

    private async Task<ProblemDocument?> RunAsync(HttpContext context, StrongRequest request)
    {
        // A waiter has a place among the node's requests, so waiters get only a quarter of them.
        request = gate.Requests > gate.Limits.RequestsInFlightMax / 4 ? request.WaitingAtMost(TimeSpan.Zero) : request;
        if (request.WaitTime > TimeSpan.Zero)
            HttpMetrics.LeaveOut(context);
        using ResponseLease lease = gate.Responses.Open(hasPlace: true);
        KvResult<StrongResult> outcome = await writes.ExecuteAsync(request with { ObjectBytesMax = ResponseBudget.SmallBytes });
        if (outcome.Error is { Code: KvErrorCode.ObjectTooLarge } large)
        {
            StrongRequest atOnce = request.WaitingAtMost(default);
            outcome = await gate.Responses.LoadAsync(
                lease, large.ObjectBytes, ResultCopies, request.Timeout, () => writes.ExecuteAsync(atOnce), default);
        }

        if (!outcome.TryGetValue(out StrongResult? result, out KvError? error))
            return Problems.Of(error);

        long bytes = result.Steps.Sum(static step => (long)step.Value.Length + step.Keys.Sum(static key => key.Length));
        if (bytes > ResponseBudget.SmallBytes)
        {
            if (!lease.TryHold(ResultCopies * bytes))
                return Problems.Of(result.Succeeded && !request.IsRead ? StrongErrors.ResultDropped() : gate.Responses.Busy());
            await Task.Yield();
        }

        await using ITimer deadline = ResponseBytes.AbortLate(context, bytes, clock);
        int status = result.Succeeded ? StatusCodes.Status200OK : StatusCodes.Status412PreconditionFailed;
        await JsonReply.WriteAsync(context, status, StrongResultBody.Of(result), StrongJson.Plain.StrongResultBody);
        return null;
    }
}
