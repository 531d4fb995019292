namespace AkkaKv.Client.Sending;

/// <summary>The headers of the HTTP contract.</summary>
internal static class HeaderNames
{
    public const string Cluster = "X-AkkaKv-Cluster";
    public const string Node = "X-AkkaKv-Node";
    public const string Context = "X-AkkaKv-Context";
    public const string OriginalTime = "X-AkkaKv-Original-Time";
    public const string Problem = "X-AkkaKv-Problem";
    public const string Quorum = "X-AkkaKv-Quorum";
    public const string Coordinator = "X-AkkaKv-Coordinator";
    public const string Siblings = "X-AkkaKv-Siblings";
    public const string Stream = "X-AkkaKv-Stream";
    public const string Expires = "X-AkkaKv-Expires";
    public const string Untyped = "X-AkkaKv-Untyped";
    public const string WrittenAt = "X-AkkaKv-Written-At";
}
