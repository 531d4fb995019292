using System.Runtime.InteropServices;

namespace AkkaKv.Core.Kernel;

/// <summary>Whether readers find a value in an object. The numbers are part of digests that nodes compare.</summary>
public enum Presence : byte
{
    /// <summary>The object was not decoded since the store was opened.</summary>
    Unexamined = 0,

    /// <summary>It has no value, and adds none to a merge.</summary>
    Deleted = 1,

    /// <summary>It has no value, but its merge with another version may have one.</summary>
    Hidden = 2,

    /// <summary>It has a value until its expiry, and counts as <see cref="Deleted"/> afterwards.</summary>
    Plain = 3,

    /// <summary>It has a value until the expiry of a part, and is <see cref="Unsure"/> afterwards.</summary>
    Structured = 4,

    /// <summary>Only a read shows which keys it has.</summary>
    Unsure = 5,
}

/// <summary>What listings and counts need of an object. The index keeps it, so that they read no record.</summary>
/// <param name="Version">Equal on replicas with the same object: the hash of a Merkle tree's entry.</param>
/// <param name="ExpiresAtMillis">Unix milliseconds; 0 for never.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct IndexState(Presence Presence, ulong Version, long ExpiresAtMillis = 0)
{
    /// <summary>The state of a record that cannot be read.</summary>
    public static IndexState Damaged => new(Presence.Unsure, Version: 1);

    /// <summary>False when the version is unknown.</summary>
    public bool IsKnown => Presence != Presence.Unexamined && Version != Damaged.Version;

    /// <summary>The bytes of the value outside its record.</summary>
    public uint PageBytes { get; init; }

    /// <summary>A register whose keys all begin with its tag, so they sort where it does. False is always right.</summary>
    public bool IsGrouped { get; init; }

    /// <summary>The same object at a time in Unix milliseconds.</summary>
    public IndexState At(long nowMillis) => ExpiresAtMillis == 0 || nowMillis < ExpiresAtMillis
        ? this
        : this with { Presence = Presence == Presence.Plain ? Presence.Deleted : Presence.Unsure, ExpiresAtMillis = 0 };
}
