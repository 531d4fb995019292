using System.Globalization;

namespace AkkaKv.Api;

/// <summary>Values of R and W that count by datacenter, for a request or a bucket. See docs/operating/datacenters.md.</summary>
/// <remarks>A cluster without datacenters counts as one.</remarks>
public static class Quorums
{
    /// <summary>A majority of the key's owners in the datacenter of the node that takes the request.</summary>
    public const int Local = -2;

    /// <summary>A majority of the key's owners in each datacenter. Only for W.</summary>
    public const int Each = -3;

    internal static bool IsByDatacenter(int? quorum) => quorum is Local or Each;

    internal static string TextOf(int quorum) =>
        quorum switch { Local => "local", Each => "each", _ => quorum.ToString(CultureInfo.InvariantCulture) };

    /// <returns>Null for a text that is neither a name nor digits.</returns>
    internal static int? Parse(ReadOnlySpan<char> text) => text.Equals("local", StringComparison.OrdinalIgnoreCase) ? Local
        : text.Equals("each", StringComparison.OrdinalIgnoreCase) ? Each
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
}
