using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>Runs one step of an upload to a strong key. See ADR 106.</summary>
/// <remarks>
/// Each step is an entry of the log, so an upload survives the loss of its leader. Invariant: only the commit changes what
/// a reader sees, and it needs all earlier steps. A key has one upload, and a later one replaces it.
/// </remarks>
internal sealed class RegisterUpload(RegisterContent content, KeyWrites keys, ReadOnlyMemory<byte> name, long nowMillis)
{
    // The steps may come through nodes with different clocks.
    private const long IdleMillisMax = 5 * TimeSpan.MillisecondsPerMinute;

    // The upload's own entry, the mark of a swap, and the bytes of an old plain value.
    private const int SpareEntries = 3;

    private KeyTree Tree => content.Tree;

    public KvResult<RegisterContent> Run(UploadStep step)
    {
        KeyUpload? known = Tree.UploadOf(name) is { } any && any.Id == step.Id ? any : null;
        if (step.Number <= known?.Steps)
            return content;
        long writtenAt = known?.Steps > 0 ? known.WrittenAtMillis : Math.Clamp(step.Content.WrittenAtMillis, 0, nowMillis);
        var next = new KeyUpload(step.Id, step.Number, writtenAt, nowMillis + IdleMillisMax).InPlaceOf(Tree.UploadOf(name));
        bool isNext = step.Number == known?.Steps + 1;
        return step.Verb switch
        {
            UploadVerb.Begin when step.Number == 0 => Begin(next),
            UploadVerb.Add when isNext => Add(next, step.Content),
            UploadVerb.Commit when isNext && Tree.SpareOf(name).Count > 0 => Commit(next, step.FencingToken),
            _ => UploadErrors.Ended(),
        };
    }

    private RegisterContent Begin(KeyUpload upload)
    {
        KeyTree tree = Tree.WithUpload(name, upload: null, keys.Dot).WithUpload(name, upload, keys.Dot);

        // The slot with the shorter path saves a byte in each entry.
        bool swaps = tree.RootOf(name) is { Count: 0 } unused && unused.Path.Length < tree.SpareOf(name).Path.Length;
        return keys.Gather(content with { Tree = swaps ? tree.Swapped(name, keys.Dot) : tree });
    }

    private KvResult<RegisterContent> Add(KeyUpload upload, ValueContent piece)
    {
        if (!ContentTypes.IsStructured(piece.ContentType))
            return UpdateErrors.Body();
        WriteEffect effect = keys.Copy(content, Tree.SpareOf(name), piece, upload.WrittenAtMillis);
        if (effect.Refusal is { } refusal)
            return refusal;

        // The value that it replaces does not count, or a value of more than half the limit could not be restored in place.
        (RangeSummary all, RangeSummary old) = (effect.Set.Entries.Summary, Tree.RootOf(name).Summary);
        StructureSize max = StructureLimits.SizeMax;
        if (all.Live - old.Live > max.Entries + SpareEntries || all.LiveBytes - old.LiveBytes > max.Bytes)
            return StrongErrors.Full(max.ToString());
        return content with { Tree = new KeyTree(effect.Set.Entries).WithUpload(name, upload, keys.Dot) };
    }

    private RegisterContent Commit(KeyUpload upload, long fencingToken)
    {
        var put = new StrongStep(StepKind.Put, name) { FencingToken = Math.Max(fencingToken, content.FencingTokenOf(name)) };
        RegisterContent swapped = content with { Tree = Tree.Swapped(name, keys.Dot).WithUpload(name, upload, keys.Dot) };
        return keys.StoreVisible(swapped, put, swapped.Tree.RootOf(name), upload.WrittenAtMillis);
    }
}
