namespace AkkaKv.Server.Launch;

/// <summary>The events of the launcher of a local cluster. docs/reference/log.md lists them: never renumber.</summary>
internal enum LauncherEventId
{
    /// <summary>The nodes are started.</summary>
    Starting = 2001,

    /// <summary>A node became ready for the first time.</summary>
    NodeReady = 2002,

    /// <summary>Nodes are not ready yet.</summary>
    Waiting = 2003,

    /// <summary>Nodes were not ready in time; the launch ends.</summary>
    NotReady = 2004,

    /// <summary>The process of a node ended.</summary>
    NodeEnded = 2005,

    /// <summary>A node did not stop in time and is killed.</summary>
    NodeKilled = 2006,

    /// <summary>Lines were dropped, because nothing read the output of the launcher or of a node.</summary>
    LinesDropped = 2007,

    /// <summary>New nodes join the cluster of an existing directory.</summary>
    Growing = 2008,
}
