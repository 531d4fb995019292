using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Adds the order to the write of one key, and a condition that replaces it at a node that ignores the order.</summary>
internal static class OrderedShapes
{
    public static CallShape InOrder(this CallShape write, EntryKey key, WriteOrder? asked)
    {
        if (asked is not { } order || order == WriteOrder.Concurrent || StrongNames.IsStrong(key.Bucket))
            return write;
        return write with
        {
            Order = order,
            IfNoneMatch = write.Context is not null ? null : order == WriteOrder.Replace ? OrderHeader.NoTag : "*",
        };
    }
}
