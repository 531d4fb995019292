using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Reads <see cref="OrderHeader"/> into the options of a request.</summary>
internal static class RequestedOrder
{
    public static ProblemDocument? Read(IHeaderDictionary headers, ref KvQuery query)
    {
        if (headers[OrderHeader.Name] is not { Count: > 0 } values)
            return null;
        if (!EnumText.TryParse(values.ToString(), out WriteOrder order))
            return Problems.InvalidHeader(OrderHeader.Name, values.ToString(), $"one of {string.Join(", ", EnumText.All<WriteOrder>())}");
        query.Options = query.Options with { Order = order };
        return null;
    }
}
