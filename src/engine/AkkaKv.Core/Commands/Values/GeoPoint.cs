using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A place in degrees. Its score interleaves the bits of its column and its row in a grid, as in Redis.</summary>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    public const int GridBits = 26;
    public const double EarthRadiusMeters = 6372797.560856;
    public const double RadiansPerDegree = Math.PI / 180;

    /// <summary>The edge of the Web Mercator projection.</summary>
    public const double LatitudeMax = 85.05112878;

    private const double GridSize = 1 << GridBits;
    private const string HashLetters = "0123456789bcdefghjkmnpqrstuvwxyz";

    public long Score => Interleave(IndexOf(Longitude, 180), IndexOf(Latitude, LatitudeMax));

    /// <summary>The standard geohash, whose grid reaches the poles. The last letter is always 0.</summary>
    public string Hash
    {
        get
        {
            long bits = Interleave(IndexOf(Longitude, 180), IndexOf(Latitude, 90));
            return string.Concat(Enumerable.Range(0, 10).Select(at => HashLetters[(int)(bits >> (47 - (5 * at))) & 31]).Append('0'));
        }
    }

    /// <exception cref="RedisException">The two arguments are no place.</exception>
    public static GeoPoint Parse(Request request, int at)
    {
        var point = new GeoPoint(Protocol.Score.Parse(request[at]), Protocol.Score.Parse(request[at + 1]));
        return Math.Abs(point.Longitude) <= 180 && Math.Abs(point.Latitude) <= LatitudeMax
            ? point
            : throw new RedisException($"ERR invalid longitude,latitude pair {point.Longitude:F6},{point.Latitude:F6}");
    }

    /// <summary>The middle of a score's cell.</summary>
    public static GeoPoint Of(double score) => new(MiddleOf(EvenBits((long)score >> 1), 180), MiddleOf(EvenBits((long)score), LatitudeMax));

    /// <summary>The column or the row of an angle. The eastern and the northern edge have one of their own, past the grid.</summary>
    public static long IndexOf(double degrees, double max) => (long)((degrees + max) / (2 * max) * GridSize);

    public static long Interleave(long column, long row) => (Spread(column) << 1) | Spread(row);

    /// <summary>The haversine formula.</summary>
    public double MetersTo(GeoPoint other)
    {
        (double from, double to) = (Latitude * RadiansPerDegree, other.Latitude * RadiansPerDegree);
        double across = Math.Sin(((other.Longitude * RadiansPerDegree) - (Longitude * RadiansPerDegree)) / 2);
        double up = Math.Sin((to - from) / 2);
        return across == 0
            ? EarthRadiusMeters * Math.Abs(to - from)
            : 2 * EarthRadiusMeters * Math.Asin(Math.Sqrt(Math.Min(1, (up * up) + (Math.Cos(from) * Math.Cos(to) * across * across))));
    }

    public Reply Show(RespVersion resp) => Reply.Array(Show(Longitude, resp), Show(Latitude, resp));

    private static Reply Show(double degrees, RespVersion resp)
    {
        string text = $"{degrees:F17}".TrimEnd('0').TrimEnd('.');
        return resp.IsThree ? new Reply(System.Text.Encoding.ASCII.GetBytes($",{text}\r\n")) : text;
    }

    private static double MiddleOf(long index, double max) =>
        Math.Min(max, ((index / GridSize * (2 * max)) - max + (((index + 1) / GridSize * (2 * max)) - max)) / 2);

    // Source of both: "Interleave bits by Binary Magic Numbers" in Anderson's Bit Twiddling Hacks.
    private static long Spread(long bits)
    {
        bits &= (2L << GridBits) - 1;
        bits = (bits | (bits << 16)) & 0x0000_FFFF_0000_FFFF;
        bits = (bits | (bits << 8)) & 0x00FF_00FF_00FF_00FF;
        bits = (bits | (bits << 4)) & 0x0F0F_0F0F_0F0F_0F0F;
        bits = (bits | (bits << 2)) & 0x3333_3333_3333_3333;
        return (bits | (bits << 1)) & 0x5555_5555_5555_5555;
    }

    private static long EvenBits(long bits)
    {
        bits &= 0x5555_5555_5555_5555;
        bits = (bits | (bits >> 1)) & 0x3333_3333_3333_3333;
        bits = (bits | (bits >> 2)) & 0x0F0F_0F0F_0F0F_0F0F;
        bits = (bits | (bits >> 4)) & 0x00FF_00FF_00FF_00FF;
        bits = (bits | (bits >> 8)) & 0x0000_FFFF_0000_FFFF;
        return (bits | (bits >> 16)) & 0xFFFF_FFFF;
    }
}
