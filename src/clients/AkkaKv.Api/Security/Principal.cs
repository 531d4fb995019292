using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Security;

/// <summary>An authenticated user with the grants of all its roles. Immutable.</summary>
public sealed class Principal(string name, IReadOnlyList<Grant> grants)
{
    /// <summary>The bucket in which the nodes keep the users. No grant covers it.</summary>
    public const string ReservedBucket = "strong:_akkakv";

    private readonly (Permissions Permissions, string? Bucket, byte[] Prefix)[] _scopes =
        [.. grants.Select(static grant => (grant.Permissions, grant.Bucket, StrictText.Encode(grant.Prefix)))];

    /// <summary>Every client of a node without authentication.</summary>
    public static Principal Anonymous { get; } = new("(anonymous)", [Grant.All]);

    /// <summary>The user's name.</summary>
    public string Name => name;

    /// <summary>The grants of its roles.</summary>
    public IReadOnlyList<Grant> Grants => grants;

    /// <summary>True when it has all these permissions, and has those on keys for all buckets.</summary>
    public bool Has(Permissions needed) => Has(needed, bucket: null, key: default);

    /// <summary>True when it has all these permissions on a key, and so on all keys that begin with it.</summary>
    /// <param name="needed">They may come from several grants.</param>
    /// <param name="bucket">Null for all buckets.</param>
    /// <param name="key">A key or a prefix; empty for the whole bucket.</param>
    public bool Has(Permissions needed, string? bucket, ReadOnlySpan<byte> key)
    {
        foreach (var scope in _scopes)
        {
            if (scope.Bucket is null || (scope.Bucket == bucket && key.StartsWith(scope.Prefix)))
                needed &= ~scope.Permissions;
        }

        return needed == Permissions.None && bucket != ReservedBucket;
    }
}
