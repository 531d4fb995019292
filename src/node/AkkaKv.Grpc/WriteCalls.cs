using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore;
using AkkaKv.Serving;
using AkkaKv.Serving.Writes;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>Runs an authorized put or delete of one key.</summary>
internal static class WriteCalls
{
    public static Task<V1.WriteResponse> RunAsync(EntryWrite write, string id, V1.Options? options, ServerCallContext context) =>
        id.Length == 0 ? WriteAsync(write, id: null, options, context)
        : write.Put is { } put ? WriteAsync(write with { Put = Update.AddId(put, write.Key, id).OrThrow() }, id, options, context)
        : StrongNames.IsStrong(write.Key.Bucket) ? WriteAsync(write, id, options, context)
        : throw CallErrors.ExceptionOf(Problems.Of(RequestId.NotKept));

    private static async Task<V1.WriteResponse> WriteAsync(EntryWrite write, string? id, V1.Options? given, ServerCallContext context)
    {
        (EntryWrites writes, RequestOptions options) = (CallState.Of(context).Entries.Writes, Requests.OptionsOf(given, context));
        if (StrongNames.IsStrong(write.Key.Bucket))
            return Responses.Of(StrongKeys.OutcomeOf(write.Key, (await writes.WriteStrongAsync(write, id, options)).OrThrow()).OrThrow());
        write = write.Condition is null ? write : write with { OptionsNow = () => Requests.OptionsOf(given, context) };
        return Responses.Of((await writes.WriteAsync(write, options, CancellationToken.None)).OrThrow());
    }
}
