using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Hints;

/// <summary>One node that missed the object of a record.</summary>
/// <param name="KeptAtMillis">
/// When the oldest part of it was first stored, in Unix milliseconds by the wall clock of the storing node.
/// </param>
public readonly record struct HintTarget(NodeId Node, long KeptAtMillis)
{
    /// <summary>
    /// The N of a request or bucket that makes the node an owner, which the cluster's N does not; else 0. The write may have counted
    /// this copy, so the node gets it even without the key, as long as it is an owner by that N.
    /// </summary>
    public byte LargerN { get; init; }
}

/// <summary>
/// The hint of one key: a single object for all targets. It is the merge of all objects that were stored for them; merging more
/// into a replica than it missed is always safe.
/// </summary>
/// <remarks>Invariants: targets strictly increase by name; without a target there is no object.</remarks>
public sealed class HintRecord
{
    /// <summary>No hint.</summary>
    public static readonly HintRecord Empty = new([], ObjectBundle.Empty);

    private readonly HintTarget[] _targets;

    internal HintRecord(HintTarget[] targets, ObjectBundle bundle) => (_targets, Bundle) = (targets, bundle);

    public ReadOnlySpan<HintTarget> Targets => _targets;

    public ObjectBundle Bundle { get; }

    /// <summary>The merge of the objects that are not paged.</summary>
    public SiblingSet Set => Bundle.Set;

    /// <summary>The bundle, encoded.</summary>
    public ReadOnlyMemory<byte> Object => Bundle.Bytes;

    public bool IsEmpty => _targets.Length == 0;

    public bool IsFor(NodeId target) => PlaceOf(target) >= 0;

    internal byte LargerNOf(NodeId target) => PlaceOf(target) is >= 0 and int place ? _targets[place].LargerN : default;

    /// <returns>Null when the record is not for the target.</returns>
    public long? KeptAtMillisOf(NodeId target) => PlaceOf(target) is >= 0 and int place ? _targets[place].KeptAtMillis : null;

    /// <summary>Adds an object for a target.</summary>
    /// <returns>This record itself when it has all of it already.</returns>
    public HintRecord With(NodeId target, ObjectBundle added, long nowMillis)
    {
        bool hasTarget = IsFor(target);
        bool hasObject = Bundle.Includes(added);
        if (hasTarget && hasObject)
            return this;

        // An object that replaces the whole record counts from now; a merged one keeps the age of its oldest part.
        bool replacesAll = added.Includes(Bundle);
        HintTarget[] targets = Stamped(target, hasTarget && !replacesAll ? KeptAtMillisOf(target)!.Value : nowMillis);
        return new HintRecord(targets, hasObject ? Bundle : replacesAll ? added : Bundle.Merge(added));
    }

    /// <summary>Marks one of its targets.</summary>
    /// <returns>This record itself when the target has this N already, or a larger one.</returns>
    internal HintRecord WithLargerN(NodeId target, byte n) => n <= LargerNOf(target)
        ? this
        : new HintRecord(Array.ConvertAll(_targets, one => one.Node == target ? one with { LargerN = n } : one), Bundle);

    /// <returns>This record itself when it is not for the target; the empty one when that was the last target.</returns>
    public HintRecord Without(NodeId target)
    {
        int place = PlaceOf(target);
        if (place < 0)
            return this;
        return _targets.Length == 1 ? Empty : new HintRecord([.. _targets[..place], .. _targets[(place + 1)..]], Bundle);
    }

    private HintTarget[] Stamped(NodeId target, long keptAtMillis)
    {
        var stamped = new List<HintTarget>(_targets);
        int place = stamped.FindIndex(candidate => candidate.Node >= target);
        if (place >= 0 && stamped[place].Node == target)
            stamped[place] = stamped[place] with { KeptAtMillis = keptAtMillis };
        else
            stamped.Insert(place < 0 ? stamped.Count : place, new HintTarget(target, keptAtMillis));
        return [.. stamped];
    }

    private int PlaceOf(NodeId target) => Array.FindIndex(_targets, candidate => candidate.Node == target);
}
