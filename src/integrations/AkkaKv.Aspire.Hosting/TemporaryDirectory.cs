namespace AkkaKv.Aspire.Hosting;

/// <summary>The data of a cluster without a data directory. The app host's services dispose it.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("akkakv-aspire-").FullName;

    public void Dispose()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (IOException)
        {
            // A node that is still stopping has written another file. The system cleans up the rest.
        }
    }
}
