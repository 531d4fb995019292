namespace AkkaKv.Core.Ring;

/// <summary>What the members have agreed about commands without a majority. The numbers are stored. See ADR 102.</summary>
public enum MajorityRule : byte
{
    /// <summary>The cluster was founded below format level 4. It acts as <see cref="Default"/>.</summary>
    None = 0,

    /// <summary>That of a new cluster. It refuses them, unless a setting or a W of 1 asks for them.</summary>
    Default = 1,

    /// <summary>An operator has chosen to refuse them, whatever the quorums are.</summary>
    Refuse = 2,

    /// <summary>An operator has chosen to accept them, unless a node's settings refuse.</summary>
    Accept = 3,
}
