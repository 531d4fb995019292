using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>
/// <c>akkakv del</c>. Without a context it reads the key first: a delete without a context would leave the value
/// beside the tombstone, and the key would still exist.
/// </summary>
internal sealed class DeleteCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyFlags _key = new();
    private readonly QuorumFlags _quorum = new();
    private readonly ContextFlags _context = new();

    public Command Build() => new Verb("del", "Deletes the values that the context names; without a context, the current values.", RunAsync)
    {
        _key.All, _quorum.All, _context.In, _context.Out,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var key = _key.Read(parse);
        var options = _quorum.Read(parse);
        var context = await _context.ReadAsync(parse, cancellation);
        using var client = connection.Connect(parse);
        if (context is null)
        {
            EntrySummary head = (await client.HeadAsync(key, options, cancellation)).Value;
            if (!head.Found)
                return terminal.Fail(ExitCode.NotFound, $"{key} was not found, so there is nothing to delete");

            // In a bucket of commands a context is a condition, which a busy key would fail.
            context = RedisDatabases.TakesCommands(key.Bucket) ? null : head.Context;
        }
        WriteReceipt receipt = (await client.DeleteAsync(key, context, options, cancellation)).Value;
        await _context.WriteAfterChangeAsync(parse, receipt.Context, terminal, cancellation);
        return new WriteReport(terminal, connection.IsJson(parse)).PrintDelete(key, receipt);
    }
}
