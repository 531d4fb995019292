using System.Runtime.InteropServices;

namespace AkkaKv.Backup.Entries;

/// <summary>What becomes of keys, in a plan or in its run. The members mean what they do in a <c>RestoreResult</c>.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct KeyCounts(long Written = 0, long Failed = 0, long Expired = 0, long Deleted = 0)
{
    public static KeyCounts operator +(KeyCounts left, KeyCounts right) =>
        new(left.Written + right.Written, left.Failed + right.Failed, left.Expired + right.Expired, left.Deleted + right.Deleted);
}
