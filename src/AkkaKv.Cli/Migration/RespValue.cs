using System.Globalization;
using System.Text;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Migration;

/// <summary>A reply in RESP2.</summary>
/// <param name="Bytes">A string, or the text of a status, an error or a number. Null for an array and for nil.</param>
internal readonly record struct RespValue(bool IsError, byte[]? Bytes, RespValue[] Items)
{
    public string Text => Encoding.UTF8.GetString(Bytes ?? []);

    /// <summary>Null for anything that is no number.</summary>
    public long? Number => long.TryParse(Bytes, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>The first word of an error; null for other replies.</summary>
    public string? ErrorKind => IsError ? Text.Split(' ')[0] : null;

    /// <summary>An error that may be over at the next attempt.</summary>
    public bool IsTransient => IsRedirect
        || ErrorKind is "LOADING" or "TRYAGAIN" or "BUSY" or "INDETERMINATE" or "OOM" or "MASTERDOWN" or "CLUSTERDOWN" or "NOMASTERLINK";

    /// <summary>Another node of the Redis Cluster serves the key.</summary>
    public bool IsRedirect => ErrorKind is "MOVED" or "ASK";

    /// <summary>A line of INFO; null when it is missing.</summary>
    public string? Field(string name) =>
        Array.Find(Text.Split("\r\n"), line => line.StartsWith($"{name}:", StringComparison.Ordinal))?[(name.Length + 1)..];

    /// <summary>A value in an array of names and values; nil when it is missing.</summary>
    public RespValue Entry(string name) =>
        Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name) is [_, var value] ? value : new(IsError: false, Bytes: null, []);

    /// <exception cref="UsageException">It is an error.</exception>
    public RespValue Required(object server, string command) =>
        IsError ? throw new UsageException($"{server} has refused {command.ToUpperInvariant()}: {Text}") : this;
}
