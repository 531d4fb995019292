using AkkaKv.Api;

namespace AkkaKv.Extensions.Ids;

/// <summary>The settings of <c>AddAkkaKvIds</c>.</summary>
public sealed class AkkaKvIdOptions
{
    internal static readonly TimeSpan DefaultRetryTime = TimeSpan.FromSeconds(10);

    /// <summary>Takes blocks of this scheme from the nodes. The default, null, makes Snowflake ids with a leased worker number.</summary>
    public IdScheme? BlockScheme { get; set; }

    /// <summary>The ids in a block, 1 to <see cref="IIdService.CountMax"/>. Default 1,000.</summary>
    public int BlockSize { get; set; } = 1_000;

    /// <inheritdoc cref="LeasedIdGenerator.RetryTime"/>
    public TimeSpan RetryTime { get; set; } = DefaultRetryTime;
}
