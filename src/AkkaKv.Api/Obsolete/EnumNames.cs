#pragma warning disable CS1591 // The attributes name the documented replacements.
namespace AkkaKv.Api;

[Obsolete("Use EnumText.")]
public static class IdSchemes
{
    public static IReadOnlyList<string> Names => EnumText.All<IdScheme>();

    public static string NameOf(IdScheme scheme) => EnumText.Of(scheme);

    public static IdScheme? Parse(string name) => EnumText.TryParse(name, out IdScheme scheme) ? scheme : null;
}

public sealed partial record ClusterChange
{
    [Obsolete("Pass a ChangeKind.")]
    public ClusterChange(string Kind, string Node, ClusterMember? Member = null, bool Dead = false)
        : this(KindOf(Kind), Node, Member, Dead)
    {
    }

    private static ChangeKind KindOf(string name) => EnumText.TryParse(name, out ChangeKind kind)
        ? kind
        : throw new ArgumentException($"Kind must be one of {string.Join(", ", EnumText.All<ChangeKind>())}; found \"{name}\".");
}
