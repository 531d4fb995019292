using AkkaKv.Api;
using AkkaKv.AspNetCore;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>The problems of the HTTP API as statuses and trailers.</summary>
internal static class CallErrors
{
    public const string TypeTrailer = "akkakv-error";
    public const string OutcomeTrailer = "akkakv-outcome";

    // Clients accept 8 KiB of trailers, and a detail may quote the request.
    private const int DetailCharsMax = 600;

    public static ProblemDocument Compressed { get; } = Problems.UnsupportedEncoding("grpc-encoding", 415) with
    {
        Detail = "The node takes no compressed messages. Nothing was changed. Turn off the compression of this call.",
    };

    public static ProblemDocument Late { get; } =
        Problems.Of(new KvError(KvErrorCode.InvalidTimeout, "The deadline has passed. Nothing was changed.")) with { Status = 504 };

    public static ProblemDocument Invalid(string sentence) =>
        Problems.OrderMalformed(sentence) with { Detail = $"{sentence} Nothing was changed. Correct the request; see akkakv.proto." };

    public static void ThrowIf(ProblemDocument? problem)
    {
        if (problem is not null)
            throw ExceptionOf(problem);
    }

    public static T OrThrow<T>(this KvResult<T> result)
        where T : class => result.TryGetValue(out T? value, out KvError? error) ? value : throw ExceptionOf(error);

    public static RpcException ExceptionOf(KvError error) => ExceptionOf(Problems.Of(error));

    public static RpcException ExceptionOf(ProblemDocument problem)
    {
        V1.Error error = MessageOf(problem);
        var status = new Status(error.Indeterminate ? StatusCode.Unknown : CodeOf(problem), error.Detail);
        var trailers = new Metadata
        {
            { TypeTrailer, error.Type },
            { OutcomeTrailer, EnumText.Of(error.Indeterminate ? KvOutcome.Indeterminate : KvOutcome.NotAttempted) },
            { "grpc-status-details-bin", DetailsOf(status, error) },
        };

        // gRFC A6: a negative time stops a retry policy, whichever statuses it lists.
        if (error.Indeterminate)
            trailers.Add("grpc-retry-pushback-ms", "-1");
        return new RpcException(status, trailers);
    }

    /// <summary>Refuses a call that has not reached the library, with a response that consists of trailers.</summary>
    public static Task WriteAsync(HttpContext context, ProblemDocument problem)
    {
        RpcException refusal = ExceptionOf(problem);
        IHeaderDictionary headers = context.Response.Headers;
        headers.ContentType = "application/grpc";
        headers.GrpcAcceptEncoding = "identity";
        headers.GrpcStatus = refusal.StatusCode.ToString("D");
        headers.GrpcMessage = Uri.EscapeDataString(refusal.Status.Detail);
        foreach (Metadata.Entry trailer in refusal.Trailers)
            headers[trailer.Key] = trailer.IsBinary ? Convert.ToBase64String(trailer.ValueBytes) : trailer.Value;
        return Task.CompletedTask;
    }

    public static V1.Error MessageOf(ProblemDocument problem)
    {
        var error = new V1.Error
        {
            Type = problem.Type[(problem.Type.LastIndexOf(':') + 1)..],
            Detail = string.Concat(problem.Detail.EnumerateRunes().Take(DetailCharsMax)),
            Indeterminate = problem.Outcome != EnumText.Of(KvOutcome.NotAttempted),
            Retryable = problem.Retryable,
            Cause = problem.Cause ?? "",
            Nodes = { problem.Nodes ?? [] },
            Tags = { problem.Tags ?? [] },
        };
        if (problem is { Needed: { } needed, Got: { } got })
            (error.Needed, error.Got) = (needed, got);
        return error;
    }

    private static StatusCode CodeOf(ProblemDocument problem) => problem.Status switch
    {
        401 => StatusCode.Unauthenticated,
        403 => StatusCode.PermissionDenied,
        408 or 503 => StatusCode.Unavailable,
        409 when problem.Retryable => StatusCode.Aborted,
        409 or 412 => StatusCode.FailedPrecondition,
        415 => StatusCode.Unimplemented,
        429 or 507 => StatusCode.ResourceExhausted,
        500 => StatusCode.DataLoss,
        504 => StatusCode.DeadlineExceeded,
        _ => StatusCode.InvalidArgument,
    };

    // A google.rpc.Status. Its package would bring all common types of Google's APIs for these three fields.
    private static byte[] DetailsOf(Status status, V1.Error error)
    {
        using var bytes = new MemoryStream();
        using var output = new CodedOutputStream(bytes, bufferSize: 256);
        output.WriteTag(1, WireFormat.WireType.Varint);
        output.WriteInt32((int)status.StatusCode);
        output.WriteTag(2, WireFormat.WireType.LengthDelimited);
        output.WriteString(status.Detail);
        output.WriteTag(3, WireFormat.WireType.LengthDelimited);
        output.WriteMessage(Any.Pack(error));
        output.Flush();
        return bytes.ToArray();
    }
}
