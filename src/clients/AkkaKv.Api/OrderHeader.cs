namespace AkkaKv.Api;

/// <summary>How a <see cref="WriteOrder"/> travels over HTTP.</summary>
internal static class OrderHeader
{
    public const string Name = "X-AkkaKv-Order";

    /// <summary>No key has this ETag. The client of the last release adds it to a replacing write, as If-None-Match.</summary>
    public const string NoTag = "\"none\"";
}
