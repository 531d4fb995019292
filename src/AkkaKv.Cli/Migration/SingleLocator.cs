namespace AkkaKv.Cli.Migration;

/// <summary>A Redis without Sentinels. When it becomes a replica, its master takes its place.</summary>
/// <param name="readsReplica">The user has chosen a replica, so that one is read while it has its link.</param>
internal sealed class SingleLocator(SourceServers servers, Uri given, bool readsReplica) : IMasterLocator
{
    private Uri _server = given;

    public async Task<SourceLayout> LocateAsync()
    {
        RespValue info = await servers.AskAsync(_server, "info", "replication");
        if (info.Field("role") != "slave")
            return new([_server]);
        if (info.Field("master_link_status") != "up")
            throw new IOException($"{servers[_server]} is a replica without a link to its master, so its keys may be old");
        if (!readsReplica)
            _server = SourceServers.UrlOf(_server, info.Field("master_host"), info.Field("master_port"));
        return new([_server]);
    }
}
