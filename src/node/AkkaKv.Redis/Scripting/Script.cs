using System.Security.Cryptography;
using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>The source of a script, and the flags of its first line.</summary>
internal sealed class Script
{
    public const int BytesMax = 1 << 20;

    private readonly int _bodyStart;
    private bool? _mayFindKeys;

    /// <exception cref="RedisException">The source is too long, or its first line is malformed.</exception>
    public Script(byte[] source)
    {
        if (source.Length > BytesMax)
            throw new RedisException($"ERR a script must have at most {BytesMax} bytes; found {source.Length}");
        (Source, Sha) = (source, ShaOf(source));
        if (!source.StartsWith("#!"u8))
            return;
        _bodyStart = source.IndexOf((byte)'\n');
        if (_bodyStart is < 0 or > 1024)
            throw new RedisException("ERR Invalid script shebang");
        string[] words = Encoding.Latin1.GetString(source, 0, _bodyStart).Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        if (words[0] != "#!lua")
            throw new RedisException($"ERR Unexpected engine in script shebang: {words[0]}");
        string[] flags = [.. words.Skip(1).SelectMany(FlagsOf)];
        if (flags.Except(["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"]).FirstOrDefault() is { } unknown)
            throw new RedisException($"ERR Unexpected flag in script shebang: {unknown}");
        Writes = !flags.Contains("no-writes");
    }

    public byte[] Source { get; }

    public string Sha { get; }

    /// <summary>Null when the script does not say.</summary>
    public bool? Writes { get; }

    /// <summary>Its source names SCAN or KEYS, so a call without declared keys probably finds its keys by itself.</summary>
    public bool MayFindKeys => _mayFindKeys ??= Encoding.Latin1.GetString(Source) is var text
        && (text.Contains("scan", StringComparison.OrdinalIgnoreCase) || text.Contains("keys", StringComparison.OrdinalIgnoreCase));

    public KeyForecast Forecast => field ??= new();

    public DeclineBackoff Declines => field ??= new();

    public ReadOnlySpan<byte> Body => Source.AsSpan(_bodyStart);

    /// <summary>From the first interpreter that compiled it, for the others. It never leaves the process: Lua trusts bytecode.</summary>
    public byte[]? Bytecode { get; private set; }

    /// <summary>The cache counts only the source, so code of an unusual size is not kept.</summary>
    public void KeepBytecode(ReadOnlySpan<byte> code) => Bytecode = code.Length <= 512 + (3 * Source.Length) ? code.ToArray() : null;

#pragma warning disable CA5350 // The protocol names scripts by SHA-1.
    public static string ShaOf(ReadOnlySpan<byte> source) => Convert.ToHexStringLower(SHA1.HashData(source));
#pragma warning restore CA5350

    private static string[] FlagsOf(string option) => option.Split('=', 2) is ["flags", var flags]
        ? flags.Split(',', StringSplitOptions.RemoveEmptyEntries)
        : throw new RedisException($"ERR Unknown lua shebang option: {option}");
}
