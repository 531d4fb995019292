using System.Text;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Fakes;

namespace AkkaKv.Cluster.Tests.Backups;

/// <summary>Forwards requests to a real node. It replaces the node's URL in the members, so a backup uses it too.</summary>
internal sealed class NodeProxy : IDisposable
{
    private readonly HttpClient _http = KvHttp.NewClient();
    private readonly Uri _node;

    public NodeProxy(Uri node)
    {
        _node = node;
        Server = new FakeNode(request => Before(request) ?? Forward(request));
    }

    public FakeNode Server { get; }

    /// <summary>Responds instead of the node, unless it returns null.</summary>
    public Func<FakeRequest, FakeAnswer?> Before { get; set; } = static _ => null;

    public void Dispose()
    {
        Server.Dispose();
        _http.Dispose();
    }

    private FakeAnswer Forward(FakeRequest request)
    {
        var unchanged = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = new Uri($"http://{_node.Authority}{request.Target}", unchanged);
        using var message = new HttpRequestMessage(new HttpMethod(request.Method), url);
        message.Content = request.Body.Length > 0 ? new ByteArrayContent(request.Body) : null;
        if (request.Header("Content-Type") is { } type)
            message.Content?.Headers.TryAddWithoutValidation("Content-Type", type);
        foreach (string name in (string[])["Accept", "X-AkkaKv-Context", "X-AkkaKv-Original-Time"])
        {
            if (request.Header(name) is { } value)
                message.Headers.TryAddWithoutValidation(name, value);
        }

        using HttpResponseMessage response = _http.Send(message);
        using var content = new MemoryStream();
        response.Content.ReadAsStream().CopyTo(content);
        byte[] body = content.ToArray();
        if (request.Path == "/cluster/changes")
            body = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(body).Replace(_node.Authority, Server.Url.Authority, StringComparison.Ordinal));
        var headers = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
            .Where(static header => header.Key is not ("Content-Length" or "Transfer-Encoding"));
        return new FakeAnswer((int)response.StatusCode, body, [.. headers.Select(static header => (header.Key, header.Value.ToString()))]);
    }
}
