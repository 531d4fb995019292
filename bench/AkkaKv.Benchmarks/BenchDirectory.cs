namespace AkkaKv.Benchmarks;

/// <summary>A temporary directory for one measurement.</summary>
internal static class BenchDirectory
{
    public static T Use<T>(Func<string, T> measure)
    {
        string directory = Directory.CreateTempSubdirectory("akkakv-bench-").FullName;
        try
        {
            return measure(directory);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    public static void Use(Action<string> measure) => Use(directory =>
    {
        measure(directory);
        return true;
    });
}
