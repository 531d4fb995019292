using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Migration;

/// <summary>What a migration has achieved.</summary>
/// <param name="Keys">Those of Redis.</param>
/// <param name="IsProved">All keys were compared at the end.</param>
internal sealed record MigrationOutcome(long Keys, int Failed, bool IsProved)
{
    /// <summary>Redis has functions, which the cluster cannot take.</summary>
    public bool LeftFunctions { get; init; }

    /// <summary>The databases that have keys in the cluster and none in Redis.</summary>
    public int[] SurplusDatabases { get; init; } = [];

    /// <summary>The user has asked that the keys which Redis lacks are gone.</summary>
    public bool Replaces { get; init; }

    /// <summary>The failed keys that other programs have written in the cluster.</summary>
    public int ChangedByPrograms { get; init; }

    public int ToExitCode() =>
        Failed > 0 || LeftFunctions || (Replaces && SurplusDatabases.Length > 0) ? ExitCode.LoadIncomplete : ExitCode.Ok;

    public static string SurplusTextOf(int database) => $"database {database} has keys in the cluster and none in Redis. They stay. "
        + $"To delete them, migrate that database by its number with --replace, as in redis://HOST/{database}";

    /// <summary>The lines for the user. They call the sides equal only if nothing differs.</summary>
    public IEnumerable<string> ToLines()
    {
        foreach (int database in SurplusDatabases)
            yield return SurplusTextOf(database);
        if (LeftFunctions)
            yield return "the functions of Redis are left out, because AkkaKv has only scripts";
        if (ChangedByPrograms > 0)
        {
            yield return $"other programs have changed {Shown.Count(ChangedByPrograms)} keys in the cluster, which are named above and "
                + "differ from Redis. Correct them by hand, or repeat this with --replace to overwrite them";
        }

        string keys = Shown.Count(Keys);
        yield return Failed > 0 ? $"{Shown.Count(Failed)} of {keys} keys failed. Switch only if you can do without them"
            : ToExitCode() != ExitCode.Ok ? $"all {keys} keys of Redis are copied. Switch only if these differences do no harm"
            : !IsProved ? $"switch now: all writes of Redis are copied. Its {keys} keys were not compared again"
            : SurplusDatabases.Length > 0 ? $"switch now: the cluster has all {keys} keys of Redis, beside those other databases"
            : $"switch now: the cluster is equal to Redis, which has {keys} keys";
    }
}
