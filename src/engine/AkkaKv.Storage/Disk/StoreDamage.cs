namespace AkkaKv.Storage.Disk;

/// <summary>A place in a file of a data directory whose content is not what was written.</summary>
/// <param name="Path">The path of the file.</param>
/// <param name="Offset">The first byte that cannot be used.</param>
/// <param name="Finding">What is wrong there.</param>
public sealed record StoreDamage(string Path, long Offset, string Finding)
{
    public override string ToString() => $"{Path}, offset {Offset}: {Finding}";
}
