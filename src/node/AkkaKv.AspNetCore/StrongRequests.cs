using System.Globalization;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary><c>POST /strong</c>, and the writes below <c>/kv/</c> to a strong bucket.</summary>
internal sealed class StrongRequests(IStrongStore store, RequestGate gate, WriteWindow window, TimeProvider clock)
{
    private const int ConditionTriesMax = 8;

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

    /// <summary>Writes the key, or deletes it when there is no put.</summary>
    public async Task WriteAsync(
        HttpContext context, EntryKey key, PutRequest? put, CausalContext? seen, WriteCondition? condition, RequestOptions options)
    {
        string? id = context.Request.Headers[KvHeaders.Id];
        if (!StrongKeys.RequestOf(key, StrongKeys.StepOf(key, put), seen, options).TryGetValue(out var request, out KvError? error)
            || !(await WriteIfAsync(request with { Id = id ?? request.Id }, condition)).TryGetValue(out StrongResult? result, out error))
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
        else if (result.Succeeded)
            await KvWrites.AnswerAsync(context, StrongKeys.ReceiptOf(key, result.Steps[0]), tagged: true);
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
        Sibling[] values = StrongKeys.ValuesOf(current);
        context.Response.Headers[KvHeaders.Siblings] = QuorumText.OfCount(values.Length);
        if (values.Length > 0)
            context.Response.Headers.ETag = EntityTags.Of(values);
        StepResult shown = current.Value.Length <= ResponseBudget.SmallBytes ? current : new StepResult(current.Version);
        return Problems.Of(RequestErrors.PreconditionFailed(values)) with { Current = StepResultBody.Of(shown) };
    }

    private static long? VersionOf(WriteCondition condition) => condition switch
    {
        { IfMatch: null, IfNoneMatch: [{ Tag.Value: "*" }] } => 0,
        { IfMatch: [{ IsWeak: false, Tag.Value: ['"', .., '"'] tag }], IfNoneMatch: null }
            when long.TryParse(tag.AsSpan()[1..^1], NumberStyles.None, CultureInfo.InvariantCulture, out long version) => version,
        _ => null,
    };

    public async Task<KvResult<StrongResult>> WriteIfAsync(StrongRequest request, WriteCondition? condition)
    {
        if (condition is null)
            return await ExecuteAsync(request);
        StrongStep step = request.Steps[0];
        if (VersionOf(condition) is { } version && (step.IfVersion ?? version) == version)
            return await ExecuteAsync(request with { Steps = [step with { IfVersion = version }] });
        if (request.Id is not null || step.IfVersion is not null)
            return StrongErrors.Condition();

        // The condition allows several versions, so the write names the one that was read.
        KvResult<StrongResult> result = await ExecuteAsync(request with { Steps = [new StrongStep(StepKind.Get, step.Key)] });
        for (int tries = 0; result.ValueOrDefault is { Steps: [var current] } found && (tries == 0 || !found.Succeeded); tries++)
        {
            if (!condition.HoldsFor(StrongKeys.ValuesOf(current)))
                return found with { Succeeded = false };
            result = tries < ConditionTriesMax
                ? await ExecuteAsync(request with { Steps = [step with { IfVersion = current.Version }] })
                : StrongErrors.Contended();
        }

        return result;
    }

    private async Task<ProblemDocument?> RunAsync(HttpContext context, StrongRequest request)
    {
        // A waiter has a place among the node's requests, so waiters get only a quarter of them.
        request = gate.Requests > gate.Limits.RequestsInFlightMax / 4 ? request.WaitingAtMost(TimeSpan.Zero) : request;
        if (request.WaitTime > TimeSpan.Zero)
            HttpMetrics.LeaveOut(context);
        using ResponseLease lease = gate.Responses.Open(hasPlace: true);
        KvResult<StrongResult> outcome = await ExecuteAsync(request with { ObjectBytesMax = ResponseBudget.SmallBytes });
        if (outcome.Error is { Code: KvErrorCode.ObjectTooLarge } large)
        {
            outcome = await gate.Responses.LoadAsync(
                lease, large.ObjectBytes, ResultCopies, request.Timeout, () => ExecuteAsync(request.WaitingAtMost(default)), default);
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

    // The request keeps its place and its memory until it ends, also when its client has left.
    private async ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request)
    {
        int bytes = request.Steps.Sum(static step => step.Value.Length);
        if (!window.TryEnter(bytes, out long began))
            return gate.Shed(WriteWindow.Limit);
        KvResult<StrongResult> result = default;
        try
        {
            return result = await store.ExecuteAsync(request, CancellationToken.None);
        }
        finally
        {
            window.Leave(bytes, began, isDone: !WriteWindow.ShowsOverload(result.Error));
        }
    }
}
