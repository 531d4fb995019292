using System.Net;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>The checkpoints of one node over HTTP. Each call is sent once.</summary>
internal sealed class CheckpointsOverHttp(RequestSender sender, Uri endpoint, TimeSpan attemptTimeout) : ICheckpoints
{
    private static readonly HttpStatusCode[] Ok = [HttpStatusCode.OK];

    public async ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(await SendAsync(HttpMethod.Post, "", cancellationToken).ConfigureAwait(false), InfoOf);

    public async ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default)
    {
        string part = FormattableString.Invariant($"/{Uri.EscapeDataString(id)}/{Uri.EscapeDataString(file)}/{offset}");
        return AnswerReader.Read(
            await SendAsync(HttpMethod.Get, part, cancellationToken).ConfigureAwait(false), static received => received.Body.ToArray());
    }

    public async ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Delete, "/" + Uri.EscapeDataString(id), cancellationToken).ConfigureAwait(false), InfoOf);

    private static CheckpointInfo InfoOf(Received received) => received.Whole(ResponseJson.Default.CheckpointInfo);

    // None of these calls changes data, so none has an unknown outcome.
    private Task<Attempt> SendAsync(HttpMethod method, string part, CancellationToken cancellationToken)
    {
        var shape = new CallShape(method, "/cluster/checkpoints" + part, IsRead: true, Ok, attemptTimeout);
        return sender.OnceAsync(endpoint, shape, sender.NewDeadline(), cancellationToken);
    }
}
