namespace AkkaKv.Api;

/// <summary>The names of AkkaKv's own headers. They are part of the public interface and never change.</summary>
internal static class KvHeaders
{
    public const string Cluster = "X-AkkaKv-Cluster";
    public const string Context = "X-AkkaKv-Context";
    public const string Coordinator = "X-AkkaKv-Coordinator";
    public const string Expires = "X-AkkaKv-Expires";
    public const string Id = "Idempotency-Key";
    public const string Node = "X-AkkaKv-Node";
    public const string OriginalTime = "X-AkkaKv-Original-Time";
    public const string Problem = "X-AkkaKv-Problem";
    public const string Quorum = "X-AkkaKv-Quorum";
    public const string Siblings = "X-AkkaKv-Siblings";
    public const string Stream = "X-AkkaKv-Stream";
    public const string Tag = "X-AkkaKv-Tag";
    public const string Time = "X-AkkaKv-Time";
    public const string Untyped = "X-AkkaKv-Untyped";
    public const string WrittenAt = "X-AkkaKv-Written-At";

    /// <summary>The content type of a value that was written without one.</summary>
    public const string UnnamedContentType = "application/octet-stream";
}
