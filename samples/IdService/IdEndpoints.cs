using System.Globalization;
using AkkaKv.Api;

namespace IdService;

/// <summary>When an id was made, and with which worker number.</summary>
public sealed record IdOrigin(DateTimeOffset Time, int Datacenter, int Machine);

internal static class IdEndpoints
{
    private const int CountMax = 1000;

    public static async Task<IResult> NextAsync(IIdGenerator generator, int count = 1, CancellationToken aborted = default)
    {
        if (count is < 1 or > CountMax)
            return Results.Problem($"The count must be 1 to {CountMax}; found {count}.", statusCode: StatusCodes.Status400BadRequest);

        // As text, because JavaScript loses the last digits of a 63-bit number.
        string[] ids = new string[count];
        for (int at = 0; at < count; at++)
            ids[at] = (await generator.NextAsync(aborted)).ToString(CultureInfo.InvariantCulture);
        return Results.Ok(ids);
    }

    public static async Task<IdOrigin> DecodeAsync(long id, IAkkaKvClient client, CancellationToken aborted)
    {
        SnowflakeInfo parts = (await client.Ids.DecodeAsync(id, aborted)).Value;
        return new IdOrigin(parts.Time, parts.Datacenter, parts.Machine);
    }
}
