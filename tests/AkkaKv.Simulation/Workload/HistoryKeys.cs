using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Workload;

/// <summary>The two buckets with a history, and their keys.</summary>
internal static class HistoryKeys
{
    public const string Ordinary = "history";
    public const string Strong = "strong:history";

    /// <summary>Only APPEND writes these, so each committed value begins with all earlier ones.</summary>
    public static readonly string[] Appended = ["a/log", "b/log"];

    public static readonly string[] Plain = ["a/put", "a/rare", "b/put", "b/rare"];
    public static readonly string[] Commanded = ["a/set", "b/hash"];
    public static readonly string[] Registered = ["a/one", "b/one", "a/{t}1", "a/{t}22", "a/{t}3", "b/{t}4", "{t}5", "b/{u}1", "a/{v}"];

    public static bool Uses(StoreKey key) => key.Bucket is Ordinary or Strong;

    public static EntryKey[] KeysOf(string bucket) =>
        Array.ConvertAll(bucket == Strong ? Registered : [.. Plain, .. Appended, .. Commanded], name => EntryKey.FromText(bucket, name));
}
