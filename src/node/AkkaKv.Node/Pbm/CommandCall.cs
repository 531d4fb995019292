using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.Api.Pbm;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Node.Pbm;

/// <summary>Ends a command with an error or a question.</summary>
internal sealed class CommandException(PbmEnd end, string text, string? confirm = null) : Exception(text)
{
    public PbmResponse Response => new(Message, end, confirm);
}

/// <summary>A running command: its options and its output.</summary>
/// <param name="Audit">Records a change under the caller's name.</param>
/// <param name="Cancellation">The client has left, its login has ended, or the host stops.</param>
internal sealed record CommandCall(
    CommandTarget Target, PbmRequest Request, ChannelWriter<string> Output, Action<string> Audit, CancellationToken Cancellation)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly long _start = Target.Clock.GetTimestamp();

    public TimeSpan Timeout { get; } = Request.Options?.GetValueOrDefault(PbmOption.Timeout.Name) switch
    {
        null => DefaultTimeout,
        var text when DurationText.TryParse(text, out TimeSpan timeout) => timeout,
        var text => throw new CommandException(PbmEnd.Invalid, $"--timeout must be {DurationText.Required}; found \"{text}\"."),
    };

    /// <summary>Null for a command without a key.</summary>
    public EntryKey? Key => this[PbmOption.Key] is { } name ? EntryKey.FromText(this[PbmOption.Bucket] ?? "default", name) : null;

    public string? this[PbmOption option] => Request.Options?.GetValueOrDefault(option.Name);

    /// <summary>Waits while the client reads slowly.</summary>
    public async Task WriteAsync(params IEnumerable<string> lines)
    {
        foreach (string line in lines)
            await Output.WriteAsync(line, Cancellation);
    }

    /// <summary>Writes lines and their number. The noun is always a plural, because scripts match it.</summary>
    public async Task ListAsync(IEnumerable<string> lines, string noun)
    {
        // A result of the node's API arrives on an event loop, which a long list must not occupy.
        await Task.Yield();
        long count = 0;
        foreach (string line in lines)
        {
            await Output.WriteAsync(line, Cancellation);
            count++;
        }

        await WriteAsync($"Count: {count} {noun}");
    }

    /// <returns>False when the command has run for <see cref="Timeout"/>.</returns>
    public async Task<bool> WaitUntilAsync(Func<bool> holds)
    {
        while (!holds())
        {
            if (Target.Clock.GetElapsedTime(_start) >= Timeout)
                return false;
            await Task.Delay(Pause, Target.Clock, Cancellation);
        }

        return true;
    }
}
