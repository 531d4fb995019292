using Akka.Configuration;
using Akka.Persistence.Hosting;
using AkkaKv.Api;

namespace AkkaKv.Persistence;

/// <summary>A journal with its snapshot store and its queries. See docs/using/persistence.md.</summary>
public sealed class AkkaKvPersistenceOptions
{
    /// <summary>The last part of the plugins' ids, as in <c>akka.persistence.journal.akkakv</c>.</summary>
    public string Identifier { get; set; } = "akkakv";

    /// <summary>A strong bucket that holds nothing else; null is <c>strong:journal.IDENTIFIER</c>.</summary>
    public string? Bucket { get; set; }

    /// <summary>Whether actors that name no plugin use these. Set it to false for all journals but one.</summary>
    public bool IsDefaultPlugin { get; set; } = true;

    /// <summary>How often a live query looks for new events while its client cannot watch the bucket: 1 ms to 1 h.</summary>
    public TimeSpan RefreshInterval { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Adds event adapters and a health check. Only Akka.Hosting uses it.</summary>
    public Action<AkkaPersistenceJournalBuilder>? Journal { get; set; }

    /// <summary>The HOCON of the plugins, for a program without Akka.Hosting. See <see cref="AkkaKvPersistenceSetup"/>.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public Config ToConfig()
    {
        string bucket = Bucket ?? $"{StrongNames.Prefix}journal.{Identifier}";
        if (!IsName(Identifier, "-_"))
            throw new ArgumentException($"{nameof(Identifier)} must have letters, digits, '-' and '_'; found \"{Identifier}\".");
        if (!StrongNames.IsStrong(bucket) || !IsName(bucket[StrongNames.Prefix.Length..], "-_."))
            throw new ArgumentException($"{nameof(Bucket)} must name a strong bucket, such as \"strong:journal\"; found \"{bucket}\".");
        if (RefreshInterval < TimeSpan.FromMilliseconds(1) || RefreshInterval > TimeSpan.FromHours(1))
            throw new ArgumentException($"{nameof(RefreshInterval)} must be from 1 ms to 1 h; found {RefreshInterval}.");

        // Akka's circuit breaker would report a write as failed while its outcome is open, and would let the conflicts of old
        // incarnations stop all actors. The replay filter has nothing to find, because the journal refuses a second writer.
        string shared = $"bucket = \"{bucket}\"\ncircuit-breaker {{ max-failures = {int.MaxValue}, call-timeout = 20d }}";
        return ConfigurationFactory.ParseString($$"""
            akka.persistence {
              uses-akkakv = on
              journal {
                {{DefaultOf("journal")}}
                {{Identifier}} {
                  class = "{{NameOf<JournalActor>()}}"
                  replay-filter.mode = off
                  {{shared}}
                }
              }
              snapshot-store {
                {{DefaultOf("snapshot-store")}}
                {{Identifier}} {
                  class = "{{NameOf<SnapshotActor>()}}"
                  {{shared}}
                }
              }
              query.journal.{{Identifier}} {
                class = "{{NameOf<ReadJournalProvider>()}}"
                write-plugin = "akka.persistence.journal.{{Identifier}}"
                refresh-interval = {{(long)RefreshInterval.TotalMilliseconds}}ms
              }
            }
            """);
    }

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";

    private static bool IsName(string? name, string signs) => name is { Length: <= EntryKey.BucketCharsMax } and [not '.', ..]
        && name.All(sign => char.IsAsciiLetterOrDigit(sign) || signs.Contains(sign, StringComparison.Ordinal));

    private string DefaultOf(string kind) => IsDefaultPlugin ? $"plugin = \"akka.persistence.{kind}.{Identifier}\"" : "";
}
