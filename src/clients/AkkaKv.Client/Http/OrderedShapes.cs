using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Adds the order to the write of one key. A strong key is always ordered.</summary>
internal static class OrderedShapes
{
    public static CallShape InOrder(this CallShape write, EntryKey key, WriteOrder? asked) =>
        asked is { } order && !StrongNames.IsStrong(key.Bucket) ? write with { Order = order } : write;
}
