using System.Net;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>The checkpoints of one node over HTTP. Each call is sent once.</summary>
internal sealed class CheckpointsOverHttp(RequestSender sender, Uri endpoint, TimeSpan attemptTimeout) : ICheckpoints, ICheckpointBuffers
{
    private static readonly HttpStatusCode[] Ok = [HttpStatusCode.OK];

    public async ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(await SendAsync(HttpMethod.Post, "", cancellationToken).ConfigureAwait(false), InfoOf);

    public async ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default) => AnswerReader.Read(
            await SendAsync(HttpMethod.Get, PathOf(id, file, offset), cancellationToken).ConfigureAwait(false),
            static received => received.Body.ToArray());

    async ValueTask<KvResult<PartRead>> ICheckpointBuffers.ReadIntoAsync(
        string id, string file, long offset, Memory<byte> into, CancellationToken stop) => AnswerReader.Read(
            await SendAsync(HttpMethod.Get, PathOf(id, file, offset), stop, into).ConfigureAwait(false),
            received =>
            {
                // The body is in the buffer already, unless a proxy has changed its length or left that out.
                int count = Math.Min(received.Body.Length, into.Length);
                received.Body[..count].CopyTo(into);
                return new PartRead(count);
            });

    public async ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Delete, "/" + Uri.EscapeDataString(id), cancellationToken).ConfigureAwait(false), InfoOf);

    private static string PathOf(string id, string file, long offset) =>
        FormattableString.Invariant($"/{Uri.EscapeDataString(id)}/{Uri.EscapeDataString(file)}/{offset}");

    private static CheckpointInfo InfoOf(Received received) => received.Whole(ResponseJson.Default.CheckpointInfo);

    // None of these calls changes data, so none has an unknown outcome.
    private Task<Attempt> SendAsync(HttpMethod method, string part, CancellationToken cancellationToken, Memory<byte> buffer = default)
    {
        var shape = new CallShape(method, "/cluster/checkpoints" + part, IsRead: true, Ok, attemptTimeout) { ResponseBuffer = buffer };
        return sender.OnceAsync(endpoint, shape, sender.NewDeadline(), cancellationToken);
    }
}
