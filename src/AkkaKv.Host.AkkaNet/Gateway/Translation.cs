using System.Text;
using AkkaKv.Api;
using Current = AkkaKv.ClusterClient.Messages;

namespace AkkaKv.Host.AkkaNet.Gateway;

/// <summary>Translates in the sender's process, so that nodes know only the current messages. Other objects pass unchanged.</summary>
[Obsolete("Only for the obsolete messages.")]
internal static class Translation
{
    public static object ToCurrent(object message) => message switch
    {
        KvGet get => new Current.KvGet(get.Bucket, get.Key) { Options = new(R: get.R) },
        KvPut put => new Current.KvPut(put.Bucket, put.Key, new PutRequest(put.Value, put.ContentType, ContextOf(put.Context)))
        {
            Options = new(W: put.W),
        },
        KvDelete delete => new Current.KvDelete(delete.Bucket, delete.Key, ContextOf(delete.Context)) { Options = new(W: delete.W) },
        KvGot got => new Current.KvGetResponse(
            [.. got.Values.Select(one => new Sibling("", one.Value, one.ContentType, null, null))],
            ContextOf(got.Context),
            Quorum: null,
            got.Error),
        KvWritten written => new Current.KvWriteResponse(null, ContextOf(written.Context), written.Siblings, null, written.Error),
        _ => message,
    };

    public static object ToObsolete(object response) => response switch
    {
        Current.KvGetResponse read => new KvGot(
            [.. read.Siblings.Select(one => new KvValue(one.Value.ToArray(), one.ContentType))], read.Context?.ToString(), read.Error),
        Current.KvWriteResponse write => new KvWritten(write.Context?.ToString(), write.Siblings, write.Error),
        _ => response,
    };

    // A serializer cannot respond, so malformed text becomes a context that the node refuses.
    private static CausalContext? ContextOf(string? text) => text is null ? null
        : CausalContext.TryParse(text, out CausalContext? context) ? context
        : new CausalContext(Encoding.UTF8.GetBytes("malformed"));
}
