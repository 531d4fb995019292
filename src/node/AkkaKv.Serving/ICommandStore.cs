using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <summary>The reply of a command as its client gets it.</summary>
/// <param name="Bytes">In the client's protocol.</param>
/// <param name="SiblingsReplaced">The concurrent values that the command has replaced without using them.</param>
internal sealed record CommandReply(ReadOnlyMemory<byte> Bytes, int SiblingsReplaced);

/// <summary>A command with one key, and the place for its outcome. With neither a reply nor an error it must still run, alone.</summary>
internal record struct PipelinedCommand(byte[] Key, byte[][] Parts)
{
    /// <summary>The parser's object for the parts, which saves a second one; else null.</summary>
    public object? Parsed { get; init; }

    public ReadOnlyMemory<byte>? Reply { get; set; }

    public KvError? Error { get; set; }

    /// <summary>As in <see cref="CommandReply"/>.</summary>
    public int SiblingsReplaced { get; set; }

    /// <summary>For a read that must run alone: the size of its object, if that is known to be large; else 0.</summary>
    public long ObjectBytes { get; set; }
}

/// <summary>Runs commands of Redis and memcached at the leader of their key.</summary>
internal interface ICommandStore
{
    /// <summary>True while this node records the events of its writes for a watcher.</summary>
    bool IsWatched { get; }

    /// <summary>They follow the memory of this node.</summary>
    TransactionLimits TransactionLimits { get; }

    /// <summary>False where a read of one key asks only one replica.</summary>
    bool OrdersReads(string bucket, RequestOptions options);

    /// <summary>Runs the attempts of a transaction.</summary>
    /// <returns>The final error, and whether it ends a wait for a leader or a majority. No error after a success.</returns>
    ValueTask<(KvError? Error, bool IsOutage)> TransactAsync(
        ITransactionBody body, TransactionTraits traits, AttemptOptions options, TimeProvider clock);

    /// <summary>Whether a command on one key, which has been sent so many times, runs again after this error.</summary>
    bool Repeats(KvError error, int tries, string bucket, RequestOptions options);

    /// <summary>The least number of nodes that have an acknowledged write.</summary>
    int CopiesOf(string bucket, RequestOptions options);

    /// <summary>Runs a command with one key. Without a majority, the error is <see cref="KvErrorCode.NotEnoughReplicas"/>.</summary>
    ValueTask<KvResult<CommandReply>> RunAsync(EntryKey key, byte[][] command, bool isResp3, RequestOptions options);

    /// <summary>Runs up to 256 commands on valid keys of a bucket that is not strong. They take effect in their order.</summary>
    /// <returns>The number of commands with an outcome, at least 1. The later ones have had no effect.</returns>
    ValueTask<int> RunAllAsync(string bucket, ArraySegment<PipelinedCommand> commands, bool isResp3, RequestOptions options);

    /// <summary>Runs reads of valid keys of a bucket that is not strong, on one state of all.</summary>
    /// <returns>False when that takes a transaction: a key is being changed, large or not in memory, or there are too many.</returns>
    ValueTask<bool> TryReadAllAsync(string bucket, PipelinedCommand[] reads, bool isResp3, RequestOptions options);

    /// <summary>Begins an attempt of a transaction.</summary>
    ICommandTransaction Begin(AttemptOptions attempt);

    /// <summary>Lets other nodes send their transactions to this one, until it stops. It is called once.</summary>
    void Serve(ProgramRunner run);

    /// <summary>Lets the leaders of this node run scripts on one key. A node inside a program never does. It is called once.</summary>
    void ServeKeyScripts(KeyScriptRunner run);
}
