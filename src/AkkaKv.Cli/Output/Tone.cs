namespace AkkaKv.Cli.Output;

/// <summary>The meaning of a colour. The numbers are the SGR parameters of ECMA-48, so the terminal's theme chooses the shades.</summary>
internal enum Tone
{
    Plain = 0,
    Heading = 1,
    Note = 2,
    Bad = 31,
    Good = 32,
    Attention = 33,
}

/// <summary>Chooses the colours of all tables. A colour only repeats what the text says.</summary>
internal static class CellTone
{
    public static Tone Of(string column, string cell) => column switch
    {
        "STATE" or "READY" or "REACHABLE" => OfState(cell),
        "HINTS" or "WAITS FOR" when cell != "0" => Tone.Attention,
        "ERRORS/S" or "DAMAGED" when cell is not ("0" or "-") => Tone.Bad,
        _ => Tone.Plain,
    };

    private static Tone OfState(string state) => state switch
    {
        "yes" or "reachable" or "member" or "done" or "valid" => Tone.Good,
        "suspected" or "unknown" or "joins" or "leaves" or "running" or "draining" => Tone.Attention,
        "no" or "no answer" or "unreachable" or "disconnected" or "dead" or "failed" or "expired" => Tone.Bad,
        _ => Tone.Plain,
    };
}
