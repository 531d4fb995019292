using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Live;

/// <summary>A text that can be scrolled, on the terminal's alternate screen. Disposing restores the earlier contents.</summary>
internal sealed class FullScreen : IDisposable
{
    private const string Enter = "\e[?1049h";
    private const string Leave = "\e[?1049l";
    private const string WrapOff = "\e[?7l";
    private const string WrapOn = "\e[?7h";

    private readonly Terminal _terminal;
    private readonly CancellationTokenSource _closing;
    private readonly Lock _lock = new();
    private string _heading = "";
    private string[] _lines = [];
    private int _first;
    private bool _isClosed;

    private FullScreen(Terminal terminal, CancellationToken cancellation)
    {
        _terminal = terminal;
        _closing = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    }

    /// <summary>Cancelled by the key q, or by the token of <see cref="Open"/>.</summary>
    public CancellationToken Closing => _closing.Token;

    public static FullScreen Open(Terminal terminal, CancellationToken cancellation)
    {
        var screen = new FullScreen(terminal, cancellation);
        Func<char>? read = terminal.OpenKeyboard?.Invoke();
        terminal.OutText.Write(Enter);

        // A read of the keyboard cannot be cancelled, so the last one may end only with the process.
        if (read is not null)
            _ = Task.Factory.StartNew(() => screen.ReadKeys(read), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return screen;
    }

    public void Show(string heading, string text)
    {
        lock (_lock)
        {
            (_heading, _lines) = (heading, text.TrimEnd().Split(Environment.NewLine));
            Paint();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            _closing.Dispose();
            _terminal.OutText.Write(Leave);
        }
    }

    private void ReadKeys(Func<char> read)
    {
        for (char key = read(); ; key = read())
        {
            lock (_lock)
            {
                if (_isClosed)
                    return;
                if (key == 'q')
                {
                    _ = _closing.CancelAsync();
                    return;
                }

                _first += key switch { 'j' => 1, 'k' => -1, ' ' => Height(), 'b' => -Height(), _ => 0 };
                Paint();
            }
        }
    }

    // Without the heading and the line of keys.
    private int Height() => Math.Max(1, _terminal.Size().Rows - 2);

    // One write replaces each row, because clearing the screen first would flicker.
    private void Paint()
    {
        int height = Height();
        _first = Math.Clamp(_first, 0, Math.Max(0, _lines.Length - height));
        string more = _lines.Length > height ? $"  j k scroll  space b page  lines {_first + 1}-{_first + height} of {_lines.Length}" : "";
        var text = TextPrinter.ForOut(_terminal);
        string[] rows =
        [
            text.Paint(_heading, Tone.Note),
            .. Enumerable.Range(_first, height).Select(at => _lines.ElementAtOrDefault(at) ?? ""),
            text.Paint("q quit" + more, Tone.Note),
        ];
        _terminal.OutText.Write(WrapOff + string.Concat(rows.Select(static (row, at) => $"\e[{at + 1}H\e[K{row}")) + WrapOn);
    }
}
