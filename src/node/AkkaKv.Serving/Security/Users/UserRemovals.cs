using System.Globalization;

namespace AkkaKv.Security.Users;

/// <summary>When each user was last removed. A certificate from before then is not that of a later user of the name. See ADR 174.</summary>
/// <remarks>
/// Each is an entry <c>user SECONDS NAME</c> among the revoked certificates, which earlier releases and restores keep. No serial number
/// has a lowercase letter. The entry with the empty name represents all forgotten removals, and applies to the users created after it.
/// </remarks>
internal static class UserRemovals
{
    // Of names without a user. They take at most a fifth of the document.
    private const int RemovalsMax = 1024;

    private const string Prefix = "user ";

    public static bool IsRemoval(string revoked) => revoked.StartsWith(Prefix, StringComparison.Ordinal);

    /// <returns>Unix seconds by name. A restore may have added an earlier entry of a name.</returns>
    public static Dictionary<string, long> Of(AccessDocument document)
    {
        var removals = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (string entry in document.Revoked.Where(IsRemoval))
        {
            if (entry.Split(' ', 3) is [_, var digits, var name] && long.TryParse(digits, NumberStyles.None, null, out long seconds))
                Raise(removals, name, seconds);
        }

        return removals;
    }

    public static AccessDocument WithRemovalOf(this AccessDocument document, string name, DateTimeOffset now)
    {
        Dictionary<string, long> removals = Of(document);
        Raise(removals, name, now.ToUnixTimeSeconds());
        var unused = removals.Where(removal => removal.Key.Length > 0 && !document.Users.ContainsKey(removal.Key));
        foreach ((string forgotten, long seconds) in unused.OrderByDescending(static removal => removal.Value).Skip(RemovalsMax).ToArray())
        {
            removals.Remove(forgotten);
            Raise(removals, "", seconds);
        }

        return document.With(removals);
    }

    /// <summary>A new user may have a name whose removal is forgotten.</summary>
    public static AccessDocument WithForgottenRemovalOf(this AccessDocument document, string name)
    {
        Dictionary<string, long> removals = Of(document);
        return removals.TryGetValue("", out long seconds) && removals.TryAdd(name, seconds) ? document.With(removals) : document;
    }

    private static void Raise(Dictionary<string, long> removals, string name, long seconds) =>
        removals[name] = Math.Max(removals.GetValueOrDefault(name), seconds);

    private static AccessDocument With(this AccessDocument document, Dictionary<string, long> removals) => document with
    {
        Revoked =
        [
            .. document.Revoked.Where(static entry => !IsRemoval(entry)),
            .. removals.Select(static removal => FormattableString.Invariant($"{Prefix}{removal.Value} {removal.Key}")),
        ],
    };
}
