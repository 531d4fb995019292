using System.Text;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Migration;

/// <summary>The databases that an unfinished migration may overwrite. One strong key has them, and the id of the latest run.</summary>
/// <param name="source">The name of that key.</param>
/// <param name="replaces">It may also claim a database that has keys.</param>
internal sealed class DatabaseClaims(MigrationSides sides, string source, bool replaces, CancellationToken stop)
{
    public const string Bucket = "strong:migrations";

    private readonly EntryKey _key = EntryKey.FromText(Bucket, source);
    private readonly string _run = $"{Guid.NewGuid():N}";
    private int[] _databases = [];

    public static UsageException TakenOver => new("another 'akkakv migrate' of this Redis has taken over, so this one stops");

    public IReadOnlyList<int> Databases => _databases;

    /// <summary>Null unless the source is a Redis Cluster, which has many addresses.</summary>
    public MigrationLease? Lease { get; init; }

    /// <summary>Takes over from an earlier run.</summary>
    public async Task OpenAsync()
    {
        string[] earlier = await ReadAsync();
        await SaveAsync([.. Enumerable.Range(0, RedisDatabases.Buckets.Count).Where(database => earlier.Contains($"{database}"))]);
    }

    /// <exception cref="UsageException">One has other keys, or a later run has taken over.</exception>
    public async Task ClaimAsync(IEnumerable<int> databases)
    {
        if (!(await ReadAsync()).Contains(_run))
            throw TakenOver;
        if (Lease is not null)
            await Lease.ConfirmAsync();
        int[] added = [.. databases.Except(_databases)];
        foreach (int database in added)
        {
            if (database >= RedisDatabases.Buckets.Count)
                throw new UsageException($"Redis uses database {database}, which AkkaKv lacks. Name another, as in redis://HOST/0");
            if (!replaces && !await IsEmptyAsync(database))
            {
                throw new UsageException($"database {database} of the cluster has keys. "
                    + "With --replace it becomes equal to that of Redis, which overwrites or deletes them");
            }
        }

        if (added.Length > 0)
            await SaveAsync([.. _databases, .. added]);
    }

    public async Task<bool> IsEmptyAsync(int database) => (await sides.Target.RequireAsync(database, "randomkey")).Bytes is null;

    /// <summary>The unclaimed databases that Redis has, and that have keys in the cluster. They may be those of other programs.</summary>
    public async Task<int[]> FindSurplusAsync()
    {
        List<int> surplus = [];
        foreach (int database in Enumerable.Range(0, RedisDatabases.Buckets.Count).Except(_databases))
        {
            if (await TryAskAsync(sides.Source.View.Shards[0].Server, database, "ping") is null)
                break;
            if (await TryAskAsync(sides.Target, database, "randomkey") is { Bytes: not null })
                surplus.Add(database);
        }

        return [.. surplus];
    }

    /// <summary>From now on the keys belong to the programs, so a repeated command must not overwrite them.</summary>
    public async Task ReleaseAsync() => _ = (await sides.Cluster.Store.DeleteAsync(_key, null, null, stop)).Value;

    /// <returns>Null when the server lacks the database, or the user may not read it.</returns>
    private static async Task<RespValue?> TryAskAsync(RespServer server, int database, string command)
    {
        try
        {
            return await server.RequireAsync(database, command);
        }
        catch (UsageException)
        {
            return null;
        }
    }

    private async Task<string[]> ReadAsync() =>
        (await sides.Cluster.Store.GetAsync(_key, null, stop)).Value.Siblings is [var only]
            ? Encoding.UTF8.GetString(only.Value.Span).Split() : [];

    private async Task SaveAsync(int[] databases)
    {
        var put = new PutRequest(Encoding.UTF8.GetBytes($"{_run} {string.Join(' ', databases)}"), "text/plain");
        _ = (await sides.Cluster.Store.PutAsync(_key, put, null, stop)).Value;
        _databases = databases;
    }
}
