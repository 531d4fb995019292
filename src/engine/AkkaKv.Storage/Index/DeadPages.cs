using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;

namespace AkkaKv.Storage.Index;

/// <summary>Lets the pages of a dead value follow it to the backlog. They have far more entries than the value itself.</summary>
/// <remarks>A lookup finds a page in either place. So if a write revives the value, its pages can stay on the disk.</remarks>
internal static class DeadPages
{
    public static void LetWait(KeyIndex pages, StoreKey value)
    {
        // The keys of its pages differ only in the number at their end, and their hashes only in the low bits.
        StoreKey any = PageKeys.Of(value, 0);
        ReadOnlySpan<byte> prefix = any.Span[..^sizeof(ulong)];
        (ulong first, ulong last) = PageKeys.HashesOf(value);
        for (long top = (long)(first >> 32); top <= (long)(last >> 32); top = KeyIndex.EndOf(pages.BucketOf((uint)top), top))
        {
            KeyBucket bucket = pages.BucketOf((uint)top);
            for (int slot = 0; slot < bucket.SlotCount; slot++)
            {
                if (bucket.NumberAt(slot) is >= 0 and var number && IsPageOf(prefix, pages.KeyBytesOf(number)))
                    pages.LetWait(number);
            }
        }
    }

    // An opening looks for patches only in memory.
    private static bool IsPageOf(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> page) =>
        page[..^sizeof(ulong)].SequenceEqual(prefix) && !ObjectPatches.IsPatch(page);
}
