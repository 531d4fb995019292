using System.Globalization;
using AkkaKv.Api;

namespace AkkaKv.Serving.Writes;

/// <summary>The values that a key must have, and those that it must not have, by their ETags. A null list demands nothing.</summary>
internal sealed record WriteCondition(string[]? OneOf, string[]? NoneOf)
{
    /// <summary>Matches any value, but not an absent key.</summary>
    public const string Any = "*";

    /// <summary>The condition holds only for values that the writer knows.</summary>
    public bool NamesValues => OneOf is not null && !OneOf.Contains(Any);

    /// <summary>The only version of a strong key for which the condition holds; null if it allows several.</summary>
    public long? Version => this switch
    {
        { OneOf: null, NoneOf: [Any] } => 0,
        { OneOf: [['"', .. var tag, '"']], NoneOf: null }
            when long.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out long version) => version,
        _ => null,
    };

    public bool HoldsFor(IReadOnlyList<Sibling> siblings)
    {
        if (siblings.Count == 0)
            return OneOf is null;
        string[] own = siblings.Count == 1 ? [Any, EntityTags.Of(siblings)] : [Any, EntityTags.Of(siblings), EntityTags.OfJson(siblings)];
        return OneOf?.Intersect(own).Any() is not false && NoneOf?.Intersect(own).Any() is not true;
    }
}
