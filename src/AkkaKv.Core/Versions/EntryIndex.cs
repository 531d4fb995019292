namespace AkkaKv.Core.Versions;

/// <summary>The further orders of a tree's entries. No operation uses one yet.</summary>
internal static class EntryIndex
{
    public static EntryTree Of(EntryTree entries) => EntryTree.Empty;

    public static EntryTree After(EntryTree index, EntryTree before, EntryTree after, VersionedValue[] removed, VersionedValue[] added) => index;
}
