using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>Whether a replica has the writes that quorums expect of it. The numbers are stored, and travel between nodes.</summary>
public enum Completeness : byte
{
    Complete = 0,

    /// <summary>It may have lost unsynced writes, or does not know yet whether its cluster is new. Reads prefer other owners.</summary>
    Doubtful = 1,

    /// <summary>It may lack any key, so it is no evidence that a key is absent.</summary>
    Refilling = 2,
}

/// <summary>Sent by anti-entropy to a replica of its node.</summary>
public sealed record CompletenessChanged(Completeness Completeness) : Message;
