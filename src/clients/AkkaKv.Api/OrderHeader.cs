namespace AkkaKv.Api;

/// <summary>How a <see cref="WriteOrder"/> travels over HTTP.</summary>
internal static class OrderHeader
{
    public const string Name = "X-AkkaKv-Order";
}
