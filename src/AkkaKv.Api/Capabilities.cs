namespace AkkaKv.Api;

/// <summary>What a node may use. It has everything as soon as it has a ring.</summary>
internal readonly struct Capabilities(int level)
{
    public bool Primaries => level > 0;

    public bool PeerCalls => level > 0;

    public bool Turns => level > 0;

    public bool ParallelCommits => level > 0;

    public bool Pieces => level > 0;

    public bool GeoAndRestoreInTransactions => level > 0;

    public bool MajorityRule => level > 0;

    public bool KeyScripts => level > 0;

    public bool BatchedMessages => level > 0;
}
