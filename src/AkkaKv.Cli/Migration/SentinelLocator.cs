using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Migration;

/// <summary>The master that a majority of its Sentinels name. One alone may be cut off together with a former master.</summary>
internal sealed class SentinelLocator(SourceServers servers, Uri[] sentinels, string name, TimeProvider time) : IMasterLocator
{
    // At first only the leader of a failover knows of it, so the others get some time too.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    public string Name => name;

    /// <param name="name">Null for the only master of these Sentinels.</param>
    public static async Task<SentinelLocator> OpenAsync(SourceServers servers, Uri given, string? name, TimeProvider time)
    {
        string[] names = [.. (await servers.AskAsync(given, "sentinel", "masters")).Items.Select(static one => one.Entry("name").Text)];
        name ??= names is [var only] ? only : null;
        if (name is null || !names.Contains(name))
            throw new UsageException($"--master must name one of this Sentinel's masters, which are: {string.Join(", ", names)}");
        RespValue others = await servers.AskAsync(given, "sentinel", "sentinels", name);
        return new(servers, [.. others.Items.Select(one => UrlOf(given, one)).Append(given).Distinct()], name, time);
    }

    public async Task<SourceLayout> LocateAsync()
    {
        Task<RespValue>[] asked = Array.ConvertAll(sentinels, url => servers.AskAsync(url, "sentinel", "master", name));
        await foreach (Task<RespValue> _ in Task.WhenEach(asked))
        {
            if (IsMajority(asked.Count(static one => one.IsCompletedSuccessfully)))
                break;
        }

        await Task.WhenAll((Task[])asked).WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        RespValue[] views = await Task.WhenAll(asked.Where(static one => one.IsCompletedSuccessfully));
        if (!IsMajority(views.Length))
        {
            string? cause = Array.Find(asked, static one => one.IsFaulted)?.Exception!.InnerException!.Message;
            throw new IOException($"only {views.Length} of {sentinels.Length} Sentinels respond, so the master is unknown: {cause}");
        }

        Uri master = UrlOf(sentinels[0], views.MaxBy(static view => view.Entry("config-epoch").Number));
        return IsMajority(views.Count(view => UrlOf(sentinels[0], view) == master))
            && !views.Any(static view => view.Entry("flags").Text.Contains("failover_in_progress", StringComparison.Ordinal))
                ? new([master])
                : throw new IOException($"the Sentinels are replacing the master '{name}'");
    }

    private static Uri UrlOf(Uri asked, RespValue server) => SourceServers.UrlOf(asked, server.Entry("ip").Text, server.Entry("port").Text);

    private bool IsMajority(int count) => 2 * count > sentinels.Length;
}
