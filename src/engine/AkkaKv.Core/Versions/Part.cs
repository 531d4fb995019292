namespace AkkaKv.Core.Versions;

/// <summary>
/// The names below a slot, which is the root, a field of a map or an element of a list. The numbers are stored: never reuse one.
/// </summary>
/// <remarks>
/// Each type has a name of its own, so concurrent writes of different types are all kept. An entry directly at a type's name keeps an empty
/// container in existence. Bookkeeping entries are tombstones: they keep nothing in existence. See docs/internals/storage-format.md.
/// </remarks>
internal enum Part : byte
{
    /// <summary>A JSON scalar. An import of a conflict has several under one dot, so these have a further name.</summary>
    Register = (byte)'r',

    /// <summary>Enabled while it has the name <see cref="Enabled"/>.</summary>
    Flag = (byte)'f',

    /// <summary>Has <see cref="Totals"/> and <see cref="Resets"/>.</summary>
    Counter = (byte)'c',

    /// <summary>Has a name for each member.</summary>
    Set = (byte)'s',

    /// <summary>Has a slot for each field.</summary>
    Map = (byte)'m',

    /// <summary>Has a slot for each element, named by the position at which it was inserted.</summary>
    List = (byte)'l',

    /// <summary>Bookkeeping: the position of an element that was moved.</summary>
    Position = (byte)'p',

    /// <summary>Bookkeeping: at its expiry, the slot's entries that were written earlier are gone.</summary>
    Expiry = (byte)'x',

    /// <summary>Bookkeeping: has a name for each id of a recent update. Below the root, and before level 5 below a counter.</summary>
    UpdateIds = (byte)'i',

    /// <summary>Bookkeeping below a counter, from level 5: as <see cref="UpdateIds"/>, but the index has the repeated ones.</summary>
    Increments = (byte)'j',

    /// <summary>Below a flag.</summary>
    Enabled = (byte)'e',

    /// <summary>Below a counter.</summary>
    Totals = (byte)'t',

    /// <summary>Bookkeeping below a counter.</summary>
    Resets = (byte)'z',

    /// <summary>Only in a register: the version of a key, and the type of its value.</summary>
    KeyHead = (byte)'h',

    /// <summary>Only in a register: a plain value.</summary>
    KeyBytes = (byte)'b',

    /// <summary>Only in a register: the key's structured value is in the second of its two slots.</summary>
    KeySwapped = (byte)'g',

    /// <summary>Only in a register: the name of a key that is too long for a path.</summary>
    KeyName = (byte)'n',
}
