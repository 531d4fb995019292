using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Security;

/// <summary>The actions that a role allows. See docs/operating/security.md.</summary>
[Flags]
public enum Permissions
{
    /// <summary>Nothing beyond a login.</summary>
    None = 0,

    /// <summary>Read, list and watch keys.</summary>
    Read = 1,

    /// <summary>Write keys, and take locks.</summary>
    Write = 2,

    /// <summary>Delete keys.</summary>
    Delete = 4,

    /// <summary>Get unique ids.</summary>
    Ids = 8,

    /// <summary>See status, reports and metrics, and start repairs.</summary>
    Operator = 16,

    /// <summary>Change the cluster's members.</summary>
    Members = 32,

    /// <summary>See and change users, roles, tokens and revocations. Such a user can gain every other permission.</summary>
    Users = 64,
}

/// <summary>Permissions and their keys. As text: <c>operator,ids</c>, <c>read@carts</c> or <c>read,write@carts/eu-</c>.</summary>
/// <param name="Permissions">With a bucket, only read, write and delete.</param>
/// <param name="Bucket">Null for all buckets.</param>
/// <param name="Prefix">The keys begin with its UTF-8 bytes; empty for all keys of the bucket.</param>
public sealed partial record Grant(Permissions Permissions, string? Bucket = null, string Prefix = "")
{
    /// <summary>The form of a grant's text, for error messages.</summary>
    public const string Form = "PERMISSION,… of read, write, delete, ids, operator, members and users; the first three may be followed by "
        + "@BUCKET or @BUCKET/PREFIX, as in read,write@carts/eu-";

    private const Permissions OnKeys = Permissions.Read | Permissions.Write | Permissions.Delete;

    /// <summary>Every permission on all buckets.</summary>
    public static Grant All { get; } = new(Enum.GetValues<Permissions>().Aggregate(static (all, one) => all | one));

    /// <summary>Reads the text of <see cref="Form"/>.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Grant? grant)
    {
        grant = null;
        if (Pattern().Match(text) is not { Success: true, Groups: var groups } || !StrictText.IsName(text))
            return false;
        var permissions = Permissions.None;
        foreach (string name in groups["names"].Value.Split(','))
        {
            if (!Enum.TryParse(name, ignoreCase: true, out Permissions one) || one == Permissions.None)
                return false;
            permissions |= one;
        }

        if (!groups["bucket"].Success)
            grant = new Grant(permissions);
        else if (OnKeys.HasFlag(permissions))
            grant = new Grant(permissions, groups["bucket"].Value, groups["prefix"].Value);
        return grant is not null;
    }

    /// <summary>The text that <see cref="TryParse"/> reads.</summary>
    public override string ToString() => Permissions.ToString().Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant()
        + (Bucket is null ? "" : $"@{Bucket}") + (Prefix.Length == 0 ? "" : $"/{Prefix}");

    [GeneratedRegex(
        @"^(?<names>[a-z,]{1,64})(@(?<bucket>(strong:)?[a-zA-Z0-9_-][a-zA-Z0-9._-]{0,63})(/(?<prefix>.{1,256}))?)?\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Pattern();
}
