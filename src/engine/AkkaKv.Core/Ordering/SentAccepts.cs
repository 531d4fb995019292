using System.Runtime.InteropServices;

namespace AkkaKv.Core.Ordering;

/// <summary>The accepts of one write that an owner may have stored. They decide whether its failure is indeterminate.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct SentAccepts
{
    private int _count;
    private bool _haveChanges;

    /// <summary>One has gone to other owners before the own replica had synced it.</summary>
    public bool HaveOverlapped { get; private set; }

    /// <summary>A reader may find a change of the operations. A write-back has none.</summary>
    public readonly bool MayAppear => _count > 0 && _haveChanges;

    public void Add(bool hasChanges) => (_count, _haveChanges) = (_count + 1, _haveChanges || hasChanges);

    public void Repeat() => _count++;

    public void Overlap() => HaveOverlapped = true;

    /// <summary>The own replica has certainly not stored the latest one.</summary>
    public void Withdraw() => _count -= HaveOverlapped ? 0 : 1;
}
