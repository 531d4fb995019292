namespace AkkaKv.Commands.Values;

/// <summary>A circle or a box around a place. Both reaches are in meters from that place.</summary>
internal sealed record GeoArea(GeoPoint Middle, double ReachAcross, double ReachUp, bool IsBox)
{
    // More cells take more searches, and fewer have more members outside the area.
    private const int CellsAcrossMax = 4;

    // In degrees: more than a cell of the grid, and than any rounding.
    private const double Margin = 1e-5;

    private double DegreesUp => (ReachUp / (GeoPoint.EarthRadiusMeters * GeoPoint.RadiansPerDegree)) + Margin;

    /// <returns>Null for a place outside.</returns>
    public double? MetersTo(GeoPoint place)
    {
        // No way is shorter than that along a meridian, which takes no trigonometry.
        if (Math.Abs(place.Latitude - Middle.Latitude) > DegreesUp)
            return null;
        (GeoPoint corner, double meters) = (place with { Longitude = Middle.Longitude }, Middle.MetersTo(place));
        return (IsBox ? Middle.MetersTo(corner) <= ReachUp && place.MetersTo(corner) <= ReachAcross : meters <= ReachUp) ? meters : null;
    }

    /// <summary>Ascending ranges of scores, each without its end, that have all places of the area.</summary>
    public IEnumerable<(long Start, long End)> Cells()
    {
        double up = DegreesUp, max = GeoPoint.LatitudeMax;
        (double south, double north) = (Math.Max(-max, Middle.Latitude - up), Math.Min(max, Middle.Latitude + up));

        // A meter has the most degrees at the latitude that is nearest to a pole.
        double sine = Math.Sin(Math.Min(Math.PI, ReachAcross / GeoPoint.EarthRadiusMeters) / 2)
            / Math.Cos(Math.Max(-south, north) * GeoPoint.RadiansPerDegree);
        double across = (2 * Math.Asin(Math.Min(1, sine)) / GeoPoint.RadiansPerDegree) + Margin;
        int shift = Math.Clamp(
            (int)Math.Ceiling(Math.Log2(Math.Max(across / 180, (north - south) / (2 * max)) / CellsAcrossMax)) + GeoPoint.GridBits,
            0,
            GeoPoint.GridBits);
        return (from turn in (int[])[-360, 0, 360]
                from column in Indexes(Middle.Longitude + turn - across, Middle.Longitude + turn + across, 180)
                from row in Indexes(south, north, max)
                select GeoPoint.Interleave(column, row)).Distinct().Order()
                    .Select(cell => (cell << (2 * shift), (cell + 1) << (2 * shift)));

        IEnumerable<long> Indexes(double low, double high, double edge) => low > edge || high < -edge
            ? []
            : Enumerable.Sequence(
                GeoPoint.IndexOf(Math.Max(low, -edge), edge) >> shift, GeoPoint.IndexOf(Math.Min(high, edge), edge) >> shift, 1);
    }
}
