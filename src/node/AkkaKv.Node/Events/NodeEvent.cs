using AkkaKv.Api.Spelling;

namespace AkkaKv.Node.Events;

/// <summary>The severity of an event.</summary>
public enum NodeEventLevel
{
    Information,
    Warning,
    Error,
}

/// <summary>What kind of event it is. docs/reference/log.md lists them. Alerts depend on the numbers: never renumber.</summary>
public enum NodeEventId
{
    /// <summary>The node runs.</summary>
    Started = 1001,

    /// <summary>The node stops itself because of an internal fault.</summary>
    Failed = 1002,

    /// <summary>The store took a new identity.</summary>
    IdentityRenewed = 1003,

    /// <summary>The store takes no more writes.</summary>
    StoreReadOnly = 1004,

    /// <summary>The settings differ from the cluster's configuration, which takes precedence.</summary>
    SettingsDiffer = 1005,

    /// <summary>The node waits to join a cluster, or received its configuration.</summary>
    Admission = 1006,

    /// <summary>The node leaves its cluster.</summary>
    Leaving = 1007,

    /// <summary>A record on the disk is damaged.</summary>
    RecordDamaged = 1008,

    /// <summary>The node's limits, derived from those of its process.</summary>
    Budget = 1010,

    /// <summary>The store freed the space of superseded records, or reports why that waits.</summary>
    Compacted = 1012,

    /// <summary>The store cannot free the space of superseded records.</summary>
    CompactionFailed = 1013,

    /// <summary>The disk or the memory is nearly full, and the store refuses writes that need space.</summary>
    InsufficientStorage = 1014,

    /// <summary>The disk has space again, and the store accepts all writes.</summary>
    StorageAvailable = 1015,

    /// <summary>The key that encrypts values on disk, and the progress of its rotation.</summary>
    Encryption = 1016,

    /// <summary>The key file cannot be used, or the rotation cannot change the data directory.</summary>
    EncryptionFailed = 1017,

    /// <summary>Other users had or have access to the data directory or the key file.</summary>
    FilePermissions = 1018,

    /// <summary>The store has used 80 % of its memory.</summary>
    MemoryLow = 1019,

    /// <summary>The progress of opening the store, when that takes long.</summary>
    StoreOpening = 1020,

    /// <summary>The log is too damaged to open, and is set aside.</summary>
    LogDamaged = 1021,

    /// <summary>The node runs on an operating system on which it was not tested.</summary>
    UntestedSystem = 1022,

    /// <summary>The data directory has gone back in time.</summary>
    DirectoryOutdated = 1023,

    /// <summary>Partitions have lost most of their copies.</summary>
    CopiesLost = 1024,

    /// <summary>A purge has removed the bytes of deleted values from the node's files.</summary>
    Purged = 1025,

    /// <summary>A purge has ended, and such bytes may remain.</summary>
    PurgeIncomplete = 1026,

    /// <summary>An operator has drained the node, or has ended the drain.</summary>
    Drained = 1030,

    /// <summary>
    /// A change of the members was committed, has entered a phase, is being aborted, or has ended; or the format level rose.
    /// </summary>
    TopologyChanged = 1031,

    /// <summary>A peer is connected in both directions.</summary>
    PeerConnected = 1101,

    /// <summary>A connection to a peer failed.</summary>
    PeerUnreachable = 1102,

    /// <summary>A peer left the cluster.</summary>
    PeerRemoved = 1103,

    /// <summary>A peer was refused: it does not belong to the cluster, or its address is not the expected one.</summary>
    PeerRefused = 1104,

    /// <summary>An inbound connection was closed because of its content.</summary>
    ConnectionBroken = 1105,

    /// <summary>An inbound connection could not be accepted.</summary>
    AcceptFailed = 1106,

    /// <summary>A message of a peer was dropped.</summary>
    MessageDropped = 1107,

    /// <summary>A key holds many concurrent values.</summary>
    ManySiblings = 1201,

    /// <summary>A comparison with another owner of a partition takes long.</summary>
    LongExchange = 1203,

    /// <summary>The database of the node's hints cannot be used.</summary>
    HintDatabaseUnavailable = 1301,

    /// <summary>The database of the node's hints can be used again.</summary>
    HintDatabaseAvailable = 1302,

    /// <summary>The database had lost hints that it acknowledged; they are written again.</summary>
    HintsLostByDatabase = 1303,

    /// <summary>A member event of the Akka cluster was staged as a change of the topology.</summary>
    MemberChange = 1401,

    /// <summary>Another program uses the port of Akka.Remote.</summary>
    AkkaPortTaken = 1402,

    /// <summary>The Akka cluster removed this member; it joins again.</summary>
    AkkaMemberRemoved = 1403,

    /// <summary>A warning of Akka.NET.</summary>
    AkkaWarning = 1404,

    /// <summary>An error of Akka.NET.</summary>
    AkkaError = 1405,

    /// <summary>The command host cannot listen at its port.</summary>
    CommandPortTaken = 1410,

    /// <summary>The server has left the Akka cluster on command, and stays out of it.</summary>
    AkkaMemberLeft = 1411,

    /// <summary>The node listens beyond loopback without TLS or logins.</summary>
    Insecure = 1501,

    /// <summary>The file with the one-time token of the user admin.</summary>
    AdminToken = 1502,

    /// <summary>A user has changed members, users or settings.</summary>
    Audited = 1503,

    /// <summary>A connection, a login or a request was refused.</summary>
    AccessRefused = 1504,

    /// <summary>The node cannot read the users, or cannot write their copy or the audit file.</summary>
    SecurityImpaired = 1505,

    /// <summary>The node has loaded its certificates.</summary>
    CertificatesLoaded = 1506,

    /// <summary>A certificate expires soon, or its new file cannot be used.</summary>
    CertificateWarning = 1507,
}

/// <summary>An event for the operator.</summary>
/// <param name="Id">The kind of the event.</param>
/// <param name="Level">The severity.</param>
/// <param name="Text">The event in one or more sentences. Control characters in it are escaped, so it is always one line.</param>
public sealed record NodeEvent(NodeEventId Id, NodeEventLevel Level, string Text)
{
    /// <summary>The event in one line.</summary>
    public string Text { get; } = VisibleText.Of(Text);
}
