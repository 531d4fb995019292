using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Promise 6: after healing all replicas of every key agree.</summary>
internal sealed class ConvergenceChecker : IRunChecker
{
    public string Promise => "after healing all replicas of every key agree";

    /// <summary>Each replica makes its markers in its own time. <see cref="MarkerChecker"/> checks that none is early.</summary>
    public static bool Agree(SiblingSet left, SiblingSet right)
    {
        VersionedValue[] plain = [.. left.WithoutEntries().Values, .. right.WithoutEntries().Values];
        long marked = plain.Select(static value => value.Content.IsTombstone ? value.Content.ExpiresAtMillis : 0).DefaultIfEmpty().Max();
        return SiblingSetCodec.Encode(left.WithExpiryMarkers(marked)).Span
            .SequenceEqual(SiblingSetCodec.Encode(right.WithExpiryMarkers(marked)).Span);
    }

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        for (int key = 0; key < evidence.Keys.Count; key++)
        {
            SiblingSet[] objects = evidence.FinalObjects[key];
            for (int rank = 1; rank < objects.Length; rank++)
            {
                if (!Agree(objects[0], objects[rank]))
                    broken($"{evidence.Keys[key].Entry}: rank 0 holds {objects[0]}, rank {rank} holds {objects[rank]}");
            }
        }
    }
}
