using System.Text;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Migration;

/// <summary>The databases that this run may overwrite. One strong key has the id of the latest run, so earlier ones stop.</summary>
/// <remarks>No run inherits a claim: programs may have begun to use the cluster since an earlier run was killed.</remarks>
/// <param name="source">The name of that key.</param>
/// <param name="replaces">It may also claim a database that has keys.</param>
internal sealed class DatabaseClaims(MigrationSides sides, string source, bool replaces, CancellationToken stop)
{
    public const string Bucket = "strong:migrations";

    private readonly EntryKey _key = EntryKey.FromText(Bucket, source);
    private readonly byte[] _run = Encoding.ASCII.GetBytes($"{Guid.NewGuid():N}");
    private int[] _databases = [];
    private bool _hasBegun;

    public static UsageException TakenOver => new("another 'akkakv migrate' of this Redis has taken over, so this one stops");

    public IReadOnlyList<int> Databases => _databases;

    /// <summary>Null unless the source is a Redis Cluster, which has many addresses.</summary>
    public MigrationLease? Lease { get; init; }

    /// <exception cref="UsageException">One has other keys, or a later run has taken over.</exception>
    public async Task ClaimAsync(IEnumerable<int> databases)
    {
        if (_hasBegun && !await IsLatestAsync())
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
                throw new UsageException($"database {database} of the cluster has keys, of programs or of an interrupted migration. "
                    + "If no program has written there, add --replace, which overwrites or deletes them");
            }

            if (!replaces)
                sides.Copied.NoteComplete(database);
            if (await SettingsOfAsync(database) is { EvictAboveBytes: { } bytes })
                sides.CacheBytes[database] = bytes;
        }

        // Only now, so that a refused run does not stop another one.
        if (!_hasBegun)
            _ = (await sides.Cluster.Store.PutAsync(_key, new PutRequest(_run, "text/plain"), null, stop)).Value;
        (_databases, _hasBegun) = ([.. _databases, .. added], true);
    }

    /// <returns>Null for none, and for a database that the cluster lacks.</returns>
    public async Task<BucketSettings?> SettingsOfAsync(int database) => database < RedisDatabases.Buckets.Count
        ? (await sides.Cluster.Store.Buckets.GetAsync(RedisDatabases.Buckets[database], stop)).Value.Settings
        : null;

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

    /// <summary>Deletes the key, which also stops an earlier run that was only paused.</summary>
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

    private async Task<bool> IsLatestAsync() =>
        (await sides.Cluster.Store.GetAsync(_key, null, stop)).Value.Siblings is [var only] && only.Value.Span.SequenceEqual(_run);
}
