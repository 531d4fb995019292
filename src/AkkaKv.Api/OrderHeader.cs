namespace AkkaKv.Api;

/// <summary>How a <see cref="WriteOrder"/> travels over HTTP.</summary>
internal static class OrderHeader
{
    public const string Name = "X-AkkaKv-Order";

    /// <summary>No key has this ETag. As If-None-Match, it makes a node that ignores the order replace what it reads.</summary>
    public const string NoTag = "\"none\"";
}
