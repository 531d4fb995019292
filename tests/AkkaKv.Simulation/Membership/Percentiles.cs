namespace AkkaKv.Simulation.Membership;

/// <summary>The percentiles of samples.</summary>
internal static class Percentiles
{
    /// <param name="part">0.5 for the median, 1 for the largest.</param>
    public static double At(this List<double> samples, double part) =>
        samples.Order().ElementAt((int)Math.Ceiling(part * samples.Count) - 1);
}
